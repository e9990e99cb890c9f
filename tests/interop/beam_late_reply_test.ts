import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import type * as machines from "../durable/desk.ts";
import { Beam } from "../support/beam/beam.ts";
import { PlainNode } from "../support/beam/rookery_node.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { segment } from "../support/netns.ts";
import { assertNoCrash } from "./beam_pair.ts";

const driver = fileURLToPath(
  new URL("../support/beam/driver.ts", import.meta.url),
);

Deno.test({
  name:
    "Elixir waits for the late reply of a durable actor, and gets an error if that is dropped",
  ignore: needs("ip", "erl", "elixir"),
}, async () => {
  await using made = new AsyncDisposableStack();
  const folder = made.adopt(
    await Deno.makeTempDir(),
    (path) => Deno.remove(path, { recursive: true }),
  );
  const lan = made.use(await segment(2));
  const beam = made.use(await Beam.start(lan.host(1)));
  const rookery = made.use(
    await PlainNode.start(lan.host(0), {
      command: [Deno.execPath(), "run", "-A", driver],
      durable: { store: `${folder}/desk.db` },
    }),
  );
  await rookery.run(async ({ node }, url) => {
    const { desk, deskEvents }: typeof machines = await import(url);
    node.host("desk", desk, { erlang: deskEvents });
  }, new URL("../durable/desk.ts", import.meta.url).href);
  assert.equal(await beam.eval(`Node.connect(:"${rookery.node}")`), "true");
  const call = (request: string): string =>
    `GenServer.call({:desk, :"${rookery.node}"}, ${request}, 60_000)`;
  await beam.inbox("answers");

  for (
    const [name, end, answer] of [
      ["ann", "serve", /"ann"/],
      ["bob", "drop", /:error/],
    ] as const
  ) {
    await beam.eval(
      `spawn(fn -> send(:answers, ${
        call(`{"1", {:wait, "${name}"}, "${name}"}`)
      }) end)`,
    );
    await eventually(async () => {
      const owed = await rookery.run(async ({ node }) =>
        (await node.actor("desk", "1").waiting()).owedReplies
      );
      assert.equal(owed, 1);
    });
    assert.equal(await beam.eval(call(`{"1", :${end}}`)), ":ok");
    await beam.nextMessage("answers", answer);
  }
  assert.equal(await beam.eval(call('{"1", {:wait, "ann"}, "ann"}')), '"ann"');
  assertNoCrash(rookery);
});
