/**
 * Files with which bundlers and test runners use the installed package.
 *
 * @module
 */

/** Two connected nodes with HTTP, a spawned actor and one in SQLite. `count` resolves to what both have counted. */
const cluster = `
import { reply, startNode } from "rookery";
import { createMachine, enqueueActions } from "xstate";

const add = enqueueActions(({ context, enqueue }) => enqueue.assign({ count: context.count + 1 }));
const counter = createMachine({
  context: { count: 0, since: new Date(0), tags: new Map([["a", [Uint8Array.of(1)]]]) },
  entry: add,
  on: { add: { actions: [add, reply(({ context }) => context.count)] } },
});

export async function count(store) {
  const start = (name, connect, more) =>
    startNode({ name, distribution: { cookie: "biscuit", connect }, ...more });
  const host = await start("host@127.0.0.1", [], { durable: { store }, http: { port: 8080 } });
  const caller = await start("caller@127.0.0.1", [host.name]);
  host.spawn("spawned", counter);
  host.host("stored", counter);
  const actors = [caller.actor("spawned"), caller.actor("stored", "a")];
  const counts = await Promise.all(actors.map((actor) => actor.ask({ type: "add" }, { timeoutMs: 60_000 })));
  const { status } = await fetch("http://127.0.0.1:8080/livez");
  await caller.stop();
  await host.stop();
  return [...counts, status].join(" ");
}`;

export const toolFiles: Readonly<Record<string, string>> = {
  "package.json": '{ "type": "module" }',
  "cluster.js": cluster,
  "app.js": `import { count } from "./cluster.js";
    count(process.argv[2]).then(console.log);`,
  "door.js": `import { startNode } from "rookery";
    import { recentEvents } from "rookery/inspector";
    import { and, not, or, setup } from "xstate";
    const guards = { isLocked: () => true, hasKey: () => false, hasCode: () => false };
    const guard = or([not("isLocked"), and(["hasKey", "hasCode"])]);
    const door = setup({ guards, actions: { swing() {} } }).createMachine({ on: { open: { guard, actions: "swing" } } });
    const node = await startNode({ topologies: {}, recent_events: true, warnings: false });
    await node.spawn("door", door).ask({ type: "open" }).catch(({ code }) => console.log(code));
    console.log(recentEvents([node], "door"));
    await node.stop();`,
  "cluster.test.js": `import { count } from "./cluster.js";
    test("counts without warnings", async () => {
      const warnings = [];
      console.warn = (text) => warnings.push(text);
      expect(await count(process.pid + ".db")).toBe("2 2 200");
      expect(warnings).toEqual([]);
    }, 120_000);`,
  "fake_timers.test.js": `import { startNode } from "rookery";
    import { MemoryStore } from "rookery/durable";
    import { createMachine } from "xstate";
    const machine = createMachine({ initial: "a", states: { a: { on: { go: "b" } }, b: { after: { 60000: "c" } }, c: {} } });
    test("delays pass under fake timers", async () => {
      const timers = globalThis.vi ?? import.meta.jest;
      timers.useFakeTimers(globalThis.vi ? {} : { doNotFake: ["nextTick", "queueMicrotask"] });
      const node = await startNode({ topologies: {}, warnings: false, durable: { store: new MemoryStore() } });
      const actors = [node.spawn("named", machine)];
      for (const [type, options] of Object.entries({ keyed: { store: false }, saved: { store: { everyMs: 1000 } }, durable: {} })) {
        node.host(type, machine, options);
        actors.push(node.actor(type, "1"));
      }
      for (const actor of actors) await actor.ask({ type: "go" });
      for (const [ms, state] of [[59999, "b"], [1, "c"]]) {
        await timers.advanceTimersByTimeAsync(ms);
        for (const actor of actors) expect((await actor.snapshot()).value).toBe(state);
      }
      await node.stop();
      timers.useRealTimers();
    }, 120_000);`,
};
