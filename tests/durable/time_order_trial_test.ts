/**
 * The rules, whatever happens to hosts and their store:
 *
 * 1. An actor takes its timers, the occurrences of its schedules and its enqueued events in the order of their times.
 * 2. No promise starts while a timer is more than a second overdue.
 * 3. A call finds all events that its node has enqueued before.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any -- the machine has no types
import assert from "node:assert/strict";
import { SeededRandom } from "rookery/sim";
import { assign, createMachine, fromPromise, raise } from "xstate";
import { scenario } from "../support/sim_scenario.ts";
import { delayBy, failure, intercepted } from "../support/store_link.ts";
import { Replicas } from "./replicas.ts";

const patient = { timeoutMs: 600_000 };

/** Something that the actor must take, and its time. */
interface Entry {
  readonly name: string;
  readonly atMs: number;
}

scenario("outages change no order of timers and events", async (seed) => {
  await using shop = new Replicas();
  const { sim, store } = shop, { clock } = sim, random = new SeededRandom(seed);
  const below = (limit: number) => Math.floor(random.next() * limit);
  const pick = <Item>(...items: Item[]) => items[below(items.length)]!;
  // Events are sent at whole hundreds of ms, and no timer is due then.
  const wait = (ms: number) =>
    sim.advanceAsync(ms + 100 - clock.wallMs() % 100);
  const startMs = clock.wallMs(), cronMs = startMs + 90_000;
  const timers = Array.from({ length: 12 }, (_, n): Entry => ({
    name: `timer ${n}`,
    atMs: startMs + 5_000 + 100 * below(2_500) + 1 + n,
  }));
  const model: Entry[] = [...timers], faults: string[] = [];

  let log: readonly string[] = [];
  const note = [
    assign({ log: ({ context, event }: any) => [...context.log, event.name] }),
    ({ context }: any) => log = context.log,
  ];
  const machine = createMachine({
    context: { log: [] },
    entry: timers.map(({ name, atMs }) =>
      raise({ type: "note", name } as never, {
        delay: () => atMs - clock.wallMs(),
      })
    ),
    on: {
      note: { actions: note },
      work: { target: ".working", actions: note },
    },
    initial: "idle",
    states: { idle: {}, working: { invoke: { src: "work", onDone: "idle" } } },
  } as never, {
    actors: {
      work: fromPromise(async ({ self }) => {
        const { context } = (self as any)._parent.getSnapshot();
        // A timer that comes due while the actor catches up wasn't missed.
        const missed = timers.find(({ name, atMs }) =>
          atMs < Math.min(backAtMs, clock.wallMs()) - 1_000 &&
          !context.log.includes(name)
        );
        if (missed) faults.push(`work starts before ${missed.name}`);
        await delayBy(clock, pick(10, 4_000))(async () => {});
      }),
    },
  } as never);

  let backAtMs = 0;
  const link = intercepted(store, async (call, method) => {
    if (clock.wallMs() < backAtMs) return await failure();
    const answer = await delayBy(clock, pick(1, 1, 5, 80))(call);
    return method === "append" && random.next() < 0.03 ? failure() : answer;
  });
  const start = async () => {
    const node = await shop.start(link);
    node.host("m", machine);
    return node;
  };
  const web = await shop.start(), actor = web.actor("m", "1");
  let host = await start();
  await sim.settle(actor.create(undefined, patient));
  const cron = "30 1 0 * * *";
  await sim.settle(
    actor.schedule("once", { cron }, { type: "note", name: "cron" }, patient),
  );
  model.push({ name: "cron", atMs: cronMs });

  let sent = 0;
  const traffic = async (rounds: number) => {
    for (let round = 0; round < rounds; round++) {
      await wait(100 * below(60));
      // The rules give no order to an event and an occurrence with the same time.
      if (clock.wallMs() === cronMs) await wait(0);
      // An occurrence passes only the later events of the page that it is on.
      const mayBurst = clock.wallMs() < cronMs || log.includes("cron");
      const count = mayBurst && random.next() < 0.04 ? 300 : pick(1, 1, 3);
      await sim.settle(Promise.all(Array.from({ length: count }, () => {
        const name = `${sent++}`;
        model.push({ name, atMs: clock.wallMs() });
        return actor.enqueue({ type: pick("note", "note", "work"), name });
      })));
    }
  };
  while (clock.wallMs() < startMs + 260_000) {
    const outage = pick("none", "kill", "stop", "store");
    if (outage === "kill") shop.kill(host);
    if (outage === "stop") await sim.settle(host.stop());
    if (outage === "store") backAtMs = Infinity;
    await traffic(1 + below(10));
    if (outage !== "none") backAtMs = clock.wallMs();
    if (outage === "kill" || outage === "stop") host = await start();
    if (random.next() < 0.3) continue;
    const { context }: any = await sim.settle(actor.snapshot(patient));
    assert.ok(context.log.includes(`${sent - 1}`), "a call follows its events");
  }
  await sim.advanceAsync(60_000);
  const { context }: any = await sim.settle(actor.snapshot(patient));
  const expected = model.toSorted((a, b) => a.atMs - b.atMs);
  assert.deepEqual(context.log, expected.map(({ name }) => name));
  assert.deepEqual(faults, []);
}, { count: 16, known: [1627604463] });
