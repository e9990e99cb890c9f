/**
 * What a slow `identify` or `authorize` delays, and what it doesn't.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { Admission } from "../../src/serve/admission.ts";
import { VirtualClock } from "../../src/sim/clock.ts";
import { epochOf, identify, openSocket, target } from "./raw_client.ts";
import { numbers, room } from "./room.ts";
import { deposit, served } from "./world.ts";

/** A call of each of these users has returned too late. */
async function afterLate(users: string) {
  const clock = new VirtualClock(),
    admission = new Admission("authorize", clock, 10_000);
  const storage = new AsyncLocalStorage<string>(),
    started: string[] = [],
    failed: string[] = [];
  const lookUp = (
    ms: number,
  ) => (started.push(storage.getStore()!),
    new Promise<void>((go) => clock.setTimeout(go, ms)));
  /** The first letter of a name is its user, and `?` an unknown one. */
  function run(names: readonly string[], ms: number): void {
    for (const name of names) {
      const user = name[0] === "?" ? undefined : name[0];
      storage.run(
        name,
        async () => await admission.run(user, () => lookUp(ms), () => "z"),
      ).catch(() => failed.push(name));
    }
  }
  run([...users], 11_000);
  await clock.advanceAsync(11_000);
  started.length = failed.length = 0;
  return { clock, admission, run, started, failed };
}

Deno.test("the late calls of a few users are no overload", async () => {
  const { run, started } = await afterLate("aaaabbbb????");
  run(Array(50).fill("?"), 100);
  assert.equal(started.length, 50);
});

Deno.test("in an overload, slow users take turns, newest call first and in its own context, and others don't wait", async () => {
  const { clock, admission, run, started } = await afterLate("abcd");
  run(["a1", "a2", "a3", "a4", "a5", "a6", "a7", "b1", "?1", "e1"], 100);
  assert.deepEqual(
    [started.splice(0), admission.waiting],
    [[
      "a1",
      "a2",
      "a3",
      "a4",
      "e1",
    ], 5],
  );
  await clock.advanceAsync(100);
  assert.deepEqual(
    [started, admission.waiting],
    [[
      "a7",
      "b1",
      "?1",
      "a6",
      "a5",
    ], 0],
  );
});

Deno.test("calls expire unstarted, those that never return free their places, and an overload ends", async () => {
  const { clock, admission, run, started, failed } = await afterLate("abcd");
  const burst = () => (run(Array(10).fill("?"), 1e9), started.splice(0).length);
  assert.equal(burst(), 4);
  await clock.advanceAsync(5_000);
  assert.deepEqual([failed.length, admission.waiting], [6, 0]);
  await clock.advanceAsync(5_000);
  assert.equal(burst(), 4);
  await clock.advanceAsync(130_000);
  assert.equal(burst(), 10);
});

Deno.test("an overload lasts while calls queue up", async () => {
  const { clock, run, started } = await afterLate("abcd");
  await clock.advanceAsync(118_000);
  run(Array(200).fill("?"), 1_500);
  await clock.advanceAsync(4_000);
  assert(started.length > 8 && started.length < 50, `${started.length}`);
});

Deno.test("a slow authorize delays a socket's events by its own time, and they arrive in order", async () => {
  await using world: any = await room(
    { socket: true, identify },
    {
      authorize: ({ event }: any) =>
        !event || world.sleep(event.n % 3 * 50).then(() => event.n !== 7),
    },
  );
  const ann = await openSocket(world, "ann"), epoch = await epochOf(world);
  ann.say(1, "events", { ...target, lane: "first", events: [] });
  for (const n of numbers(200)) {
    ann.say(1, [n + 1, n && 1, 0, 0, { type: "move", n }, epoch]);
    await world.pass(5);
  }
  await world.pass(100);
  assert.deepEqual(world.taken, numbers(200).toSpliced(7, 1));
});

Deno.test("a slow authorize doesn't refuse an event for a state from before the same client's earlier ones", async () => {
  await using world: any = await room(
    { batches: true },
    {
      async authorize({ event, snapshot }: any) {
        const { moves } = (await snapshot()).context;
        return !event || await world.sleep(20).then(() => moves === event.n);
      },
    },
  );
  const page = world.page();
  await world.sim.settle(page.snapshot());
  await world.sim.settle(
    Promise.all(numbers(5).map((n) => page.send({ type: "move", n }))),
  );
  assert.deepEqual(world.taken, numbers(5));
});

Deno.test("a slow authorize sees the earlier events of a batch in a durable actor", async () => {
  await using world: any = await served(
    { batches: true },
    {
      async authorize({ snapshot }) {
        await new Promise((go) => world.all.sim.clock.setTimeout(go, 20));
        return (await snapshot())!.context.cents < 10;
      },
    },
  );
  const account = world.client().actor("account", "1");
  await world.settle(account.snapshot());
  await world.settle(
    Promise.allSettled(numbers(5).map(() => account.send(deposit))),
  );
  assert.equal((await world.settle(world.own.snapshot())).context.cents, 10);
});
