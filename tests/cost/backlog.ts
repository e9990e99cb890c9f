/**
 * The same commits of a durable actor, behind a short and a long backlog.
 *
 * @module
 */
import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { postpone } from "../../mod.ts";
import { MemoryStore } from "../../src/durable/mod.ts";
import { start } from "../node/nodes.ts";
import { settled } from "../support/settled.ts";

const turnstile = createMachine({
  initial: "locked",
  states: {
    locked: { on: { coin: "open", pass: postpone } },
    open: { on: { pass: "locked" } },
  },
});

/** Returns work in which 8 asks end and 8 begin, while 32 wait if it gets `few`, and otherwise 512. */
export async function behindBacklogs(few: number) {
  const { sim, node } = await start({
    name: "a@10.0.0.1",
    topologies: {},
    durable: { store: new MemoryStore() },
  });
  node.host("turnstile", turnstile);
  let made = 0;
  async function prepare(callers: number) {
    const actor = node.actor("turnstile", `${callers}`);
    const pass = () =>
      actor.ask({ type: "pass" }, { id: `${made++}`, timeoutMs: 600_000 });
    const waiting = Array.from({ length: callers }, pass);
    await sim.advanceAsync(100);
    return async (rounds: number) => {
      while (rounds-- > 0) {
        actor.send({ type: "coin" });
        const snapshot = await settled(sim, waiting.shift()!);
        assert.equal(Object(snapshot).value, "locked");
        waiting.push(pass());
        await sim.advanceAsync(1);
      }
    };
  }
  const short = await prepare(32), long = await prepare(512);
  // The machine must have begun to plan its steps, and both actors must be past their burst.
  await short(64);
  await long(4);
  return (n: number) => (n === few ? short : long)(8);
}
