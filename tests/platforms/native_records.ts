/**
 * OTP 29 sends native records also to nodes that can't read them.
 *
 * @module
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import {
  assertNoCrash,
  connectedPair,
  spawnCounter,
} from "../interop/beam_pair.ts";
import { needs } from "../support/needs.ts";
import { lacks } from "../support/system.ts";

const printRelease = "io:put_chars(erlang:system_info(otp_release)), halt().";

/** `#p{x = 2}` of the module `nr`. */
const bytes = [
  131,
  67,
  0,
  0,
  0,
  1,
  0,
  119,
  2,
  110,
  114,
  119,
  1,
  112,
  119,
  1,
  120,
  97,
  2,
];
const record = `:erlang.binary_to_term(<<${bytes}>>)`;

Deno.test("a native record of OTP 29 fails only its own message", {
  ignore: needs("erl", "elixir", "ip") ||
    lacks(
      "OTP 29",
      Number(execFileSync("erl", ["-noshell", "-eval", printRelease])) >= 29,
    ),
}, async () => {
  await using pair = await connectedPair();
  const { beam, rookery, nodeAtom } = pair, counter = `{:counter, ${nodeAtom}}`;
  await spawnCounter(rookery);
  await beam.eval(`send(${counter}, ${record}); :ok`);
  await rookery.waitFor("message_dropped");
  const calls = [
    `GenServer.call(${counter}, {:echo, ${record}})`,
    `GenServer.call(${counter}, {:binary.copy("a", 500_000), ${record}})`,
    `:rpc.call(${nodeAtom}, :prices, :quote, [${record}])`,
  ];
  for (const call of calls) {
    assert.match(await beam.eval(call), /:unknown_term/);
  }
  await assert.rejects(
    rookery.run(
      ({ node }, { peer, bytes }) =>
        node.erlang.rpc(peer, "erlang", "binary_to_term", [
          Uint8Array.from(bytes),
        ]),
      { peer: beam.node, bytes },
    ),
    /native record/,
  );
  assert.equal(await beam.eval(`GenServer.call(${counter}, {:add, 2})`), "2");
  await beam.eval(`Process.exit(GenServer.call(${counter}, :pid), ${record})`);
  await rookery.waitFor("actor_restarted");
  assert(rookery.events.every(({ type }) => type !== "node_down"));
  assertNoCrash(rookery);
});
