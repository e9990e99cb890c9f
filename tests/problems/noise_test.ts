import assert from "node:assert/strict";
import { MemoryStore, refTo } from "rookery/durable";
import {
  type AnyStateMachine,
  createMachine,
  fromCallback,
  fromPromise,
  sendTo,
} from "xstate";
import { A, Scene } from "./scene.ts";

async function start(settings: Parameters<Scene["start"]>[1] = {}) {
  const scene = new Scene();
  const node = await scene.start(A, { distribution: undefined, ...settings });
  return { sim: scene.sim, node, log: scene.members[0]!.lines };
}

Deno.test("a misspelled type is one problem, with or without a store", async () => {
  for (const settings of [{}, { durable: { store: new MemoryStore() } }]) {
    const { sim, node, log } = await start(settings);
    const actions = sendTo(
      ({ event }) => refTo("parcels", Object(event).id),
      ({ event }) => event,
    );
    const diverter = node.spawn(
      "diverter",
      createMachine({ on: { "*": { actions } } }),
    );
    for (let n = 0; n < 40; n++) {
      diverter.send({ type: n % 2 ? "weigh" : "scan", id: `p-${n}` });
    }
    await sim.advanceAsync(20_000);
    node.actor("alarm", "1").send({ type: "ring" });
    await sim.advanceAsync(20_000);
    assert.deepEqual(
      node.meter.detectors.list().map((
        it,
      ) => [it.subject, it.count]),
      [
        ["scan for parcels/p-0, and more for that type", 40],
        ["ring for alarm/1", 1],
      ],
    );
    assert.equal(log.length, 2);
    await sim.settle(node.stop());
  }
});

Deno.test("an error is logged unless an onError takes it, and its event stays", async () => {
  const src = fromPromise(() => Promise.reject(new Error("refused")));
  const cleanup = fromCallback(() => () => assert.fail("refused"));
  const working = (state: object): AnyStateMachine =>
    createMachine({ initial: "working", states: { working: state, next: {} } });
  const wild = working({ invoke: { src }, on: { "*": "next" } });
  const examples: readonly [
    name: string,
    isLogged: boolean,
    AnyStateMachine,
  ][] = [
    ["handled", false, working({ invoke: { src, onError: "next" } })],
    [
      "nested",
      false,
      working({
        invoke: { src: working({ invoke: { src } }), onError: "next" },
      }),
    ],
    ["unhandled", true, working({ invoke: { src } })],
    [
      "guarded",
      true,
      working({
        invoke: { src, onError: { guard: () => false, target: "next" } },
      }),
    ],
    ["wildcard", true, working({ invoke: { src: wild, onError: "next" } })],
    [
      "cleanup",
      true,
      working({
        invoke: { src: cleanup, onError: "next" },
        after: { 10: "next" },
      }),
    ],
  ];
  for (const [name, isLogged, machine] of examples) {
    const { sim, node, log } = await start(), types: string[] = [];
    node.events.subscribe(({ type }) => types.push(type));
    node.spawn(name, machine, { restart: "temporary" });
    await sim.advanceAsync(100);
    assert.equal(/crashed: refused/.test(log.join()), isLogged, name);
    assert.equal(
      node.meter.detectors.list().length > 0,
      isLogged,
      name,
    );
    assert(types.includes("actor_crashed"), name);
    await sim.settle(node.stop());
  }
});
