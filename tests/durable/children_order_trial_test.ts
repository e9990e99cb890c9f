/**
 * The rule: after an outage of a parent's hosts, it takes what its children have sent and what was enqueued exactly once, in
 * the order of each sender, and on the right side of each timer.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any -- the machines have no types
import assert from "node:assert/strict";
import { fromDurable } from "rookery/durable";
import { SeededRandom } from "rookery/sim";
import { assign, createMachine, sendTo } from "xstate";
import { scenario } from "../support/sim_scenario.ts";
import { delayBy, failure, intercepted } from "../support/store_link.ts";
import { Replicas } from "./replicas.ts";

const patient = { timeoutMs: 600_000 };
const roundMs = 60_000;
const ids = ["a", "b", "c"];

function note(textOf: (event: any) => string) {
  return assign({
    log: ({ context, event }: any) => [...context.log, textOf(event)],
  });
}

const parent: any = createMachine({
  context: { log: [] },
  initial: "open",
  states: {
    open: {
      after: {
        [3 * roundMs]: { actions: note(() => "timer") },
        [6 * roundMs]: "closed",
      },
      invoke: ids.map((id) => ({
        id,
        src: "child",
        input: ({ self }: any) => ({ id, parent: self }),
        onDone: { actions: note(() => `${id} done`) },
      })),
      on: { note: { actions: note(({ text }) => text) } },
    },
    closed: {},
  },
} as never, { actors: { child: fromDurable("child") } } as never);

const forward = sendTo(
  ({ context }: any) => context.parent,
  ({ event: { text } }: any) => ({ type: "note", text }),
);

const child: any = createMachine({
  context: ({ input }: any) => input,
  initial: "busy",
  states: {
    busy: { on: { finish: "done", note: { actions: forward } } },
    done: { type: "final" },
  },
} as never);

/** What each sender has sent, with the place of the timer in it. */
function bySender(log: readonly string[]): readonly string[] {
  return [...ids, "web"].map((id) =>
    log.filter((text) => text === "timer" || text.startsWith(id)).join()
  );
}

scenario("missed timers follow what children have sent", async (seed) => {
  await using all = new Replicas();
  const { sim, store } = all, { clock } = sim, random = new SeededRandom(seed);
  const below = (limit: number) => Math.floor(random.next() * limit);
  const start = async (hostsParent: boolean) => {
    // A row that fails to load twice counts as unreadable.
    const failed = new Set<unknown>();
    const link = intercepted(store, async (call, method, [id]) => {
      const answer = await delayBy(clock, 1 + below(20))(call);
      const mayFail = method === "append" ||
        method === "load" && !failed.has(id);
      if (!mayFail || random.next() > 0.25) return answer;
      failed.add(id);
      return failure();
    });
    const node = await all.start(link);
    node.host("child", child);
    if (hostsParent) node.host("parent", parent);
    return node;
  };
  const first = await start(true), startMs = clock.wallMs();
  await sim.settle(first.actor("parent", "1").create(undefined, patient));
  await sim.advanceAsync(10_000);
  const running = new Map<string, string>();
  for (const { key } of (await sim.settle(first.list("child"))).actors) {
    const snapshot = first.actor("child", key).snapshot(patient);
    running.set((await sim.settle<any>(snapshot)).context.id, key);
  }
  assert.equal(running.size, ids.length);
  await sim.settle(first.stop());

  const web = await start(false), expected: string[] = [];
  for (let round = 0; round < 7; round++) {
    await sim.advanceAsync(startMs + (round + 0.4) * roundMs - clock.wallMs());
    if (round === 3) expected.push("timer");
    for (let at = 0; at < 4; at++) {
      const id = ids[below(ids.length + 1)]!, key = running.get(id);
      const ends = key && below(8) === 0 && running.delete(id);
      const text = `${key ? id : "web"} ${ends ? "done" : `${round}.${at}`}`;
      const event = { type: ends ? "finish" : "note", text };
      await sim.settle<unknown>(
        key
          ? web.actor("child", key).ask(event, patient)
          : web.actor("parent", "1").enqueue(event),
      );
      if (round < 6) expected.push(text);
    }
  }
  if (below(2)) await sim.settle(web.stop());

  // Both replicas load the parent, so one of them has to start over.
  const hosts = [await start(true), await start(true)];
  const look = () =>
    sim.settle<any[]>(Promise.all(
      hosts.map((node) => node.actor("parent", "1").snapshot(patient)),
    ));
  await look();
  await sim.advanceAsync(90_000);
  const [{ value, context }] = await look();
  assert.equal(value, "closed");
  assert.deepEqual(bySender(context.log), bySender(expected));
  assert.equal(await sim.settle(hosts[0]!.count("child")), 0);
}, { known: [2, 688282258], count: 16 });
