import assert from "node:assert/strict";
import { type AnyActorLogic, createActor, createMachine } from "xstate";
import { startNode } from "../../mod.ts";
import { supervisor } from "../../src/otp/mod.ts";
import { resolveSettings } from "../../src/protocol/settings/node.ts";
import { readConfiguration } from "../../src/protocol/settings/read_configuration.ts";
import { simulation } from "../../src/sim/mod.ts";

Deno.test("spawn says what to pass in place of an actor or a machine's config", async () => {
  const sim = simulation({ seed: 1 });
  await using node = await sim.settle(
    startNode({ topologies: {} }, sim.host("10.0.0.1")),
  );
  const actor = createActor(createMachine({})) as unknown as AnyActorLogic;
  assert.throws(() => node.spawn("a", actor), /spawn a: .*without createActor/);
  assert.throws(() => node.erlang.spawn("a", actor), /without createActor/);
  for (const other of [{ states: {} }, undefined]) {
    assert.throws(
      () => node.spawn("a", other as unknown as AnyActorLogic),
      /not actor logic/,
    );
  }
});

Deno.test("a setting at the wrong level is refused with its place", () => {
  const hint = /cookie: unknown setting; did you mean distribution\.cookie\?/;
  assert.throws(() => resolveSettings({ cookie: "x" }), hint);
  assert.match(JSON.stringify(readConfiguration('{"cookie": "x"}')), hint);
  assert.throws(() => resolveSettings({ store: "x" }), /mean durable\.store/);
});

Deno.test("a supervisor refuses a missing or misspelt strategy", () => {
  for (const strategy of [undefined, "oneForOne"]) {
    assert.throws(
      () => supervisor({ id: "jobs", strategy: strategy as never }),
      new RegExp(
        `jobs has the invalid strategy "?${strategy}"?\\. Use one_for_one`,
      ),
    );
  }
});

Deno.test("broadcast_only without a broadcast address names the missing setting", async () => {
  const sim = simulation({ seed: 1 }), lines: string[] = [];
  const topologies = {
    plain: {},
    right: { port: 5_000, broadcast_only: true, multicast_addr: "10.0.0.255" },
    wrong: { port: 5_001, broadcast_only: true },
  };
  const warn = (line: string): void => void lines.push(line);
  await using _node = await sim.settle(
    startNode({ topologies }, { ...sim.host("10.0.0.1"), warn }),
  );
  const hints = lines.filter((line) => line.includes("broadcast_only"));
  assert.equal(hints.length, 1);
  assert.match(hints[0]!, /topology wrong .*Set multicast_addr/);
});
