/**
 * Three replicas answer late, while their callers retry with ids through kills, stops, sleeps and lost answers of the store.
 *
 * - OWN: a caller gets the result of its own request.
 * - COMMITTED: when it gets that result, the store has it.
 * - ONCE: a retry with the same id takes no step, and all tries get the same outcome.
 * - FIRST: a second answer changes nothing.
 * - SURVIVES: an answer within a step is never lost, and one from a custom action only with a fault.
 * - DROPPED: a request that is dropped, or whose actor has finished or was deleted, fails with `exit`.
 * - FREE: without faults, other requests don't wait for an owed one.
 * - TIDY: in the end, nothing is owed and no actor is held.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any -- the machine has untyped events
import assert from "node:assert/strict";
import { type Node, reply, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { explore, type ExploreHost, simulation } from "rookery/sim";
import {
  assign,
  createMachine,
  enqueueActions,
  fromPromise,
  setup,
  stopChild,
} from "xstate";
import { isFullRun, scenario } from "../support/sim_scenario.ts";
import { hang, intercepted } from "../support/store_link.ts";

/** How a request is answered when its job is done. `work` is by the job itself. */
const ways = [
  "step",
  "step",
  "twice",
  "reject",
  "custom",
  "promise",
  "work",
  "drop",
] as const;

type Sleep = (ms: number) => Promise<void>;

/** Runs a job for each request. Its result differs if it runs again. */
function office(sleep: Sleep, nonce: () => number) {
  const job = fromPromise(async ({ input: { id, way, ms, reply } }: any) => {
    await sleep(ms);
    const result = `${id}:${nonce()}`;
    reply?.(result);
    return { id, way, result };
  });
  const to = ({ context, event }: any) => context.callers[event.output.id];
  const inStep = (answer: (result: string) => unknown) =>
    reply(({ event }: any) => answer(event.output.result), { to });
  const byHand = (answer: (result: string) => unknown) => (args: any) =>
    to(args)(answer(args.event.output.result));
  const actions: Record<string, unknown[]> = {
    step: [inStep((it) => it)],
    twice: [inStep((it) => it), inStep(() => "second"), byHand(() => "third")],
    reject: [byHand((it) => Promise.reject(new Error(it)))],
    custom: [byHand((it) => it)],
    promise: [byHand((it) => sleep(300).then(() => it))],
    work: [],
    drop: [],
  };
  return setup({ actors: { job } }).createMachine({
    context: { callers: {}, taken: {}, results: {}, pad: "" } as any,
    initial: "open",
    states: { open: { on: { close: "closed" } }, closed: { type: "final" } },
    on: {
      ping: { actions: reply(() => "pong" as never) },
      // A large state keeps no receipts within itself.
      pad: { actions: assign({ pad: "x".repeat(5_000) }) },
      run: {
        actions: enqueueActions(({ context, event, enqueue }: any) => {
          const { id, way, ms, reply } = event;
          enqueue.assign({
            taken: { ...context.taken, [id]: (context.taken[id] ?? 0) + 1 },
          });
          if (way !== "work") {
            enqueue.assign({ callers: { ...context.callers, [id]: reply } });
          }
          enqueue.spawnChild("job", {
            id,
            input: { id, way, ms, ...way === "work" && { reply } },
          });
        }),
      },
      "xstate.done.actor.*": {
        actions: enqueueActions(({ context, event, enqueue }: any) => {
          const { id, way, result } = event.output;
          const { [id]: _, ...callers } = context.callers;
          for (const action of actions[way]!) enqueue(action);
          enqueue.assign({
            callers,
            results: { ...context.results, [id]: result },
          });
          enqueue(stopChild(id));
        }),
      },
    },
  });
}

interface Member {
  node: Node;
  status: "up" | "stopping" | "dead";
  /** Resolves when it is killed, since its calls then never settle. */
  readonly killed: Promise<void>;
  kill(): void;
  sleep(ms: number): void;
}

async function run(seed: number, hadFaults: boolean): Promise<void> {
  const sim = simulation({ seed }), store = new MemoryStore();
  const random = () => sim.random.next();
  const below = (n: number) => Math.floor(random() * n);
  const pick = <T>(all: readonly T[]) => all[below(all.length)]!;
  const sleep: Sleep = (ms) =>
    new Promise((resolve) => sim.clock.setTimeout(resolve, ms));
  const isConnected = seed % 3 > 0, slowMs = pick([0, 5, 40]);
  const replicas: Member[] = [], errors: unknown[] = [];
  const up = () => replicas.filter(({ status }) => status === "up");
  let hasFaults = hadFaults, hosts = 0, nonces = 0;

  async function start(hasStore = true): Promise<Member> {
    const address = `10.0.0.${++hosts}`, world = sim.host(address);
    const { promise: killed, resolve } = Promise.withResolvers<void>();
    const self: Member = {
      node: undefined!,
      status: "up",
      killed,
      kill() {
        self.status = "dead";
        resolve();
        sim.network.host(address).kill();
      },
      sleep(ms) {
        world.clock.sleep();
        void sleep(ms).then(() => world.clock.wake());
      },
    };
    const isDead = () => self.status === "dead";
    const link = intercepted(store, async (call, method) => {
      if (slowMs && method === "append") await sleep(below(slowMs));
      if (isDead()) await hang();
      const result = await call();
      const dice = hasFaults && method === "append" ? random() : 1;
      // Right after a commit, so that its custom actions never run.
      if (dice < 0.012 && up().length > 1) self.kill();
      if (isDead()) await hang();
      if (dice < 0.05) throw new Error("no answer from the store");
      return result;
    });
    self.node = await startNode({
      ...isConnected
        ? { distribution: { cookie: "trial" } }
        : { topologies: {} },
      ...hasStore && { durable: { store: link } },
      warnings: false,
    }, world);
    const machine = office(
      (ms) => new Promise((resolve) => world.clock.setTimeout(resolve, ms)),
      () => ++nonces,
    );
    if (hasStore) self.node.host("office", machine, { freeze: seed % 5 === 0 });
    return self;
  }

  while (replicas.length < 3) replicas.push(await sim.settle(start()));
  const outsiders = isConnected ? [await sim.settle(start(false))] : [];
  await sim.advanceAsync(3_000);
  const anyMember = () => pick([...up(), ...outsiders]);
  const stored = async (key: string) =>
    JSON.parse((await store.load(`office/${key}`))!.state);
  const holder = async (key: string) =>
    (await store.readHeads([`office/${key}`]))[0]!.holder;

  /** Retries with the id until there is an outcome. */
  async function call(key: string, event: any, id: string): Promise<any> {
    for (let tries = 0; tries < 100; tries++) {
      const { node, killed } = anyMember(),
        timeoutMs = pick([300, 3_000, 20_000]);
      const asked = node.actor("office", key).ask(event, { id, timeoutMs })
        .catch(({ code, message }) => code ?? `threw ${message}`);
      const got = await Promise.race([asked, killed]);
      if (![undefined, "timeout", "stopped", "noproc"].includes(got)) {
        return got;
      }
      await sleep(100);
    }
    assert.fail(`SURVIVES: ${id} got no outcome`);
  }

  async function request(id: string, key: string): Promise<void> {
    const way = pick(ways), ms = pick([0, 20, 500, 6_000]);
    const ask = () => call(key, { type: "run", id, way, ms }, id);
    const twin = random() < 0.3 ? sleep(below(1_000)).then(ask) : undefined;
    twin?.catch(() => {});
    const got = await ask(), { machine, bookkeeping } = await stored(key);
    const result = got.replace("threw ", ""),
      about = `${id} (${way}) got ${got}`;
    const isLost = got === "exit" || got === "unanswered";
    if (isLost) {
      const mayBeLost = hadFaults && way !== "step" && way !== "twice";
      assert.ok(
        way === "drop" || key === "closed" || key === "deleted" || mayBeLost,
        `SURVIVES: ${about}`,
      );
    } else {
      assert.notEqual(way, "drop", `DROPPED: ${about}`);
      assert.ok(result.startsWith(`${id}:`), `OWN, FIRST: ${about}`);
      assert.equal(result !== got, way === "reject", `OWN: ${about}`);
    }
    if (!isLost && key !== "deleted") {
      assert.ok(
        !bookkeeping.owed?.some((owed: any) => owed.id === id),
        `COMMITTED: ${about}`,
      );
      if (way !== "work") {
        assert.equal(
          machine.snapshot.context.results[id],
          result,
          `COMMITTED: ${about}`,
        );
      }
    }
    for (const again of [await twin ?? got, await ask()]) {
      // A deletion erases the answers.
      if (key !== "deleted" || again !== "exit") {
        assert.equal(again, got, `ONCE: ${about}`);
      }
    }
  }

  const tasks: Promise<unknown>[] = [];
  const after = (ms: number, task: () => Promise<unknown>) =>
    tasks.push(sleep(ms).then(task).catch((error) => errors.push(error)));
  after(0, () => call("b", { type: "pad" }, "pad"));
  for (let n = 0; n < 60; n++) {
    after(
      below(20) * 1_000 + below(3),
      () => request(`k${n}`, pick(["a", "b"])),
    );
  }
  for (let n = 0; n < 6; n++) after(0, () => request(`c${n}`, "closed"));
  after(400, () => call("closed", { type: "close" }, "close"));
  if (!hasFaults) {
    for (let n = 0; n < 6; n++) after(0, () => request(`d${n}`, "deleted"));
    after(2_000, () => anyMember().node.actor("office", "deleted").delete());
    for (let n = 0; n < 10; n++) {
      after(below(20_000), async () => {
        const actor = anyMember().node.actor("office", "a");
        assert.equal(
          await actor.ask({ type: "ping" }, { timeoutMs: 2_000 }),
          "pong",
          "FREE",
        );
      });
    }
  }
  for (let second = 0; second < 30; second++) {
    await sim.advanceAsync(1_000);
    const { length } = up(), victim = pick(up());
    const dice = hasFaults && length > 1 ? random() : 1;
    if (dice < 0.05) victim.kill();
    else if (dice < 0.1) {
      victim.status = "stopping";
      void victim.node.stop().then(() => victim.status = "dead");
    } else if (dice < 0.13) victim.sleep(pick([2_000, 12_000]));
    if (length < 3) after(0, async () => replicas.push(await start()));
  }
  hasFaults = false;
  let isOver = false;
  void Promise.all(tasks).then(() => isOver = true);
  await sim.clock.runUntilAsync(() => isOver, 900_000);
  if (errors.length > 0) throw errors[0];
  assert.ok(isOver, "SURVIVES: a call hangs");
  for (const key of ["a", "b", "closed"]) {
    // Work that has answered its caller may still run again.
    for (let second = 0; second < 400 && await holder(key); second++) {
      await sim.advanceAsync(1_000);
    }
    const { machine, bookkeeping } = await stored(key);
    const times = Object.values(machine.snapshot.context.taken);
    assert.ok(
      times.every((count) => count === 1),
      `ONCE: ${key} took a step twice`,
    );
    assert.equal(bookkeeping.owed, undefined, `TIDY: ${key} owes a reply`);
    assert.equal(await holder(key), null, `TIDY: ${key} is held`);
  }
  await sim.settle(
    Promise.all([...up(), ...outsiders].map(({ node }) => node.stop())),
  );
}

scenario(
  "each caller gets its own late reply, and nobody waits behind it",
  (seed) => run(seed, false),
);

scenario(
  "each caller gets its own late reply through kills, stops and lost answers",
  (seed) => run(seed, true),
  { count: 24 },
);

Deno.test("explore finds no fault that loses a reply with `to`", async () => {
  const answer = reply(({ event }: any) => event.output, {
    to: ({ context }: any) => context.caller,
  });
  const order = createMachine({
    context: {},
    initial: "open",
    states: {
      open: {
        on: {
          pay: {
            target: "paying",
            actions: assign(({ event }: any) => ({ caller: event.reply })),
          },
        },
      },
      paying: {
        invoke: {
          src: "charge",
          onDone: {
            target: "paid",
            actions: [
              answer,
              assign(({ event }: any) => ({ receipt: event.output })),
            ],
          },
        },
      },
      paid: { type: "final" },
    },
  } as any);
  await explore(async (start) => {
    let receipts = 0;
    async function shop({ world, store, call }: ExploreHost) {
      const node = await startNode(
        { topologies: {}, durable: { store } },
        world,
      );
      const charge = fromPromise(() => call("bank", () => ++receipts));
      node.host("order", order.provide({ actors: { charge } }));
      return node;
    }
    const cluster = await start({ a: shop, b: shop });
    const got = await cluster.request((node) =>
      node.actor("order", "42").ask({ type: "pay" }, { id: "pay" })
    );
    await cluster.eventually(async ({ a }) =>
      assert.equal(
        (await a.actor("order", "42").snapshot()).context.receipt,
        got,
      )
    );
  }, { runs: isFullRun ? 100 : 10 });
});
