/**
 * Live lists against fresh reads, under changes, deletions, `deleteDoneAfterMs`, kills, outages, and a rolling deployment with
 * its rollback.
 *
 * A second after the last write, each list is live, and equals `node.list` and `node.count`. After a fault or a deployment, that
 * may take longer. During an outage, a list is stale and keeps its rows. No snapshot has a row twice, or one that doesn't match.
 */
import assert from "node:assert/strict";
import { startNode } from "rookery";
import {
  type Append,
  fromList,
  type LiveListOptions,
  MemoryStore,
} from "rookery/durable";
import { simulation } from "rookery/sim";
import { assign, createMachine } from "xstate";
import { scenario, someOf } from "../support/sim_scenario.ts";
import {
  delayBy,
  failure,
  type Fault,
  hidingWriters,
  intercepted,
  lostAnswer,
  mortalStore,
} from "../support/store_link.ts";
import type { Untyped } from "./workers_cases.ts";

/** More than twice the spare rows of a list. */
const KEYS = 240;

const teams = ["a", "b", "Zoë"], phases = ["new", "RUN", "run", "failed"];

/** Version 2 renames a state, and computes a field in another way. */
function versionOf(version: 1 | 2) {
  const open = version === 1 ? "open" : "active";
  const machine = createMachine({
    version: String(version),
    context: { team: "a", phase: "new" },
    initial: open,
    states: {
      [open]: {
        on: {
          set: { actions: assign(({ event }) => event.to) },
          flip: "paused",
          end: "done",
        },
      },
      paused: { on: { flip: open } },
      done: { type: "final" },
    },
  });
  const lists: LiveListOptions[] = [
    { limit: 3 },
    { state: open, limit: 3 },
    { state: open, order: "oldest", limit: 4, countMax: 20 },
    { order: "changed", limit: 5 },
    { status: "done", order: "newest", countMax: 1_000 },
    { where: { team: "Zoë" }, order: "newest", limit: 2, countMax: 1_000 },
    { where: { team: ["a", "Zoë"], phase: ["run", "new"] }, order: "changed" },
  ];
  const options = {
    index: {
      team: ({ context }: Untyped) => context.team,
      phase: version === 1
        ? ({ context }: Untyped) => context.phase
        : ({ context }: Untyped) => context.phase.toLowerCase(),
    },
    migrate(state: Untyped, from: string) {
      assert.match(from, /^[12]$/);
      const isOpen = ["open", "active"].includes(state.value);
      return isOpen ? { ...state, value: open } : state;
    },
  };
  return { machine, lists, options };
}

async function trial(seed: number, isSaved: boolean): Promise<void> {
  const sim = simulation({ seed }), store = new MemoryStore();
  const { random } = sim.host("10.0.1.1");
  const below = (count: number) => Math.floor(random.next() * count);
  const pick = <Item>(items: readonly Item[]) => items[below(items.length)]!;
  // Hosts of saved actors need connections.
  const isConnected = isSaved || below(2) === 0, wrong: string[] = [];
  let outage: Fault | undefined, writtenAtMs = 0, started = 0;
  // An answer is late too, so that it can be older than another one.
  const slow = intercepted(store, async (call, method, [batch]) => {
    const result = await delayBy(sim.clock, below(10))(call);
    if (method === "append" && (batch as Append[]).length > 0) {
      writtenAtMs = sim.clock.nowMs();
    }
    const ms = below(method === "list" ? 60 : 5);
    return await delayBy(sim.clock, ms)(() => Promise.resolve(result));
  });
  const replicas: Awaited<ReturnType<typeof start>>[] = [];

  async function start(version: 1 | 2) {
    const address = `10.0.0.${++started}`, own = { isUp: true };
    const link = intercepted(slow, (call) => outage ? outage(call) : call());
    const connect = replicas.map(({ address }): string => `web@${address}`);
    const node: Untyped = await sim.settle(startNode({
      name: `web@${address}`,
      topologies: {},
      ...isConnected && { distribution: { cookie: "biscuit", connect } },
      durable: { store: hidingWriters(mortalStore(link, () => own.isUp)) },
    }, sim.host(address)));
    const { machine, lists, options } = versionOf(version);
    node.host("job", machine, {
      ...options,
      ...isSaved ? { store: { everyMs: 200 } } : { deleteDoneAfterMs: 3_000 },
    });
    node.host("board", fromList("job", (key) => lists[Number(key)]!), {
      store: false,
      idleMs: 5_000,
    });
    const shown: Untyped[] = [];
    const subscriptions = lists.map(({ where = {} }, at) =>
      node.actor("board", String(at)).subscribe((snapshot: Untyped) => {
        const { actors } = (shown[at] = snapshot).context;
        const isStray = ({ fields }: Untyped) =>
          Object.entries(where).some(([name, values]) =>
            ![values].flat().includes(fields[name])
          );
        const keys = new Set(actors.map(({ key }: Untyped) => key));
        if (keys.size < actors.length || actors.some(isStray)) {
          wrong.push(`list ${at}: ${JSON.stringify(actors)}`);
        }
      })
    );
    node.events.subscribe((event: Untyped) => {
      if (own.isUp && /board/.test(event.actor)) wrong.push(event);
    });
    return { node, address, own, version, lists, shown, subscriptions };
  }

  async function end(replica: typeof replicas[0], isKill: boolean) {
    replicas.splice(replicas.indexOf(replica), 1);
    for (const each of replica.subscriptions) each.unsubscribe();
    if (!isKill) return await sim.settle(replica.node.stop());
    replica.own.isUp = false;
    sim.network.host(replica.address).kill();
  }

  /** Calls may fail: for a fault, or since their actor has ended. */
  function change(count: number, kind = -1, from = below(KEYS - count)): void {
    const { node } = pick(replicas);
    for (let n = 0; n < count; n++) {
      const key = count > 9 ? from + n : below(pick([12, KEYS]));
      const job = node.actor("job", String(key).padStart(3, "0"));
      const to = { team: pick(teams), phase: pick(phases) };
      const type = ["set", "flip", "end", "delete", "set"][
        kind < 0 ? below(5) : kind
      ];
      const options = { timeoutMs: 2_000 };
      void Promise.allSettled([
        type === "delete"
          ? job.delete(options)
          : job.ask({ type, to }, options),
      ]);
    }
  }

  async function freshOf({ node, lists }: typeof replicas[0]) {
    return await Promise.all(lists.map(async ({ countMax, ...options }) => {
      const { limit: _, order: _order, ...filter } = options;
      const { actors } = await node.list("job", { ...options, fields: true });
      const count = countMax &&
        Math.min(countMax, await node.count("job", filter));
      return { value: "live", actors, count };
    }));
  }

  /** Returns false if a write has come in between. */
  async function compare(): Promise<boolean> {
    const before = writtenAtMs;
    await sim.advanceAsync(Math.max(0, before + 1_000 - sim.clock.nowMs()));
    const all = replicas.map(({ shown }) =>
      shown.map(({ value, context: { actors, count } }) => (
        { value, actors, count }
      ))
    );
    const fresh = await sim.settle(Promise.all(replicas.map(freshOf)));
    if (writtenAtMs !== before) return false;
    for (const [at, lists] of all.entries()) {
      for (const [n, own] of fresh[at]!.entries()) {
        // In a cluster, any replica may hold the list.
        const texts = fresh.map((each) => JSON.stringify(each[n]));
        if (isConnected && texts.includes(JSON.stringify(lists[n]))) continue;
        assert.deepEqual(lists[n], own);
      }
    }
    return true;
  }

  async function expectEqual(patienceMs = 0): Promise<void> {
    const untilMs = sim.clock.nowMs() + patienceMs;
    for (let tries = 0; tries < 100; tries++) {
      try {
        if (await compare()) return assert.deepEqual(wrong, []);
      } catch (error) {
        if (sim.clock.nowMs() >= untilMs || wrong.length > 0) throw error;
        await sim.advanceAsync(2_000);
      }
    }
    assert.fail("The writes never end");
  }

  async function churn(): Promise<void> {
    for (let n = 0; n < 6; n++) {
      if (below(8) === 0) change(120, below(4));
      else change(1 + below(6));
      await sim.advanceAsync(below(300));
    }
  }

  async function replace(
    old: typeof replicas[0],
    version: 1 | 2,
    isKill: boolean,
  ): Promise<void> {
    change(5);
    await sim.advanceAsync(below(40));
    await end(old, isKill);
    await churn();
    replicas.push(await start(version));
    await churn();
  }

  async function cut(): Promise<void> {
    change(5);
    await sim.advanceAsync(below(40));
    // As in a real store, a call that hangs fails in the end.
    const ended = Promise.withResolvers<void>();
    outage = pick([failure, lostAnswer, () => ended.promise.then(failure)]);
    await sim.advanceAsync(200);
    const rowsOf = () =>
      replicas.map(({ shown }) => shown.map(({ context }) => context.actors));
    const before = rowsOf();
    await churn();
    await sim.advanceAsync(10_000);
    assert.deepEqual(rowsOf(), before);
    for (const { shown } of replicas) {
      for (const { value } of shown) assert.equal(value, "stale");
    }
    outage = undefined;
    ended.resolve();
    await sim.advanceAsync(100);
  }

  for (const _ of [1, 2]) replicas.push(await start(1));
  await sim.advanceAsync(3_000);
  change(KEYS, 0);
  await sim.advanceAsync(2_000);
  await expectEqual(10_000);
  // This uses up the spare rows of the lists by key.
  change(120, 1 + below(3), 0);
  await sim.advanceAsync(500);
  await expectEqual();
  for (const version of [2, 2, 1, 1] as const) {
    const old = replicas.find((replica) => replica.version !== version)!;
    await replace(old, version, below(2) === 0);
    await expectEqual(40_000);
    if (below(2) === 0) await cut();
    await expectEqual(40_000);
    await churn();
    await expectEqual();
  }
  // The next round of the cleaner deletes the finished actors.
  change(20, 2);
  for (let n = 0; n < 7; n++) {
    await sim.advanceAsync(10_000);
    await expectEqual();
  }
  if (!isSaved) {
    assert.equal(await store.countMatches("job", { status: "done" }), 0);
  }
  for (const replica of [...replicas]) await end(replica, false);
  assert.deepEqual(wrong, []);
}

for (const kind of someOf("live lists", ["durable", "saved"])) {
  scenario(
    `live lists of ${kind} actors equal fresh reads`,
    (seed) => trial(seed, kind === "saved"),
    { count: 12, known: kind === "durable" ? [678899232] : [] },
  );
}
