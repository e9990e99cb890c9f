/**
 * Rolls random releases forward and back under traffic and outages. The model is a set of events for each counter: a counter has
 * each acknowledged event once, and no refused one. Each event adds another power of two, so a value shows its events.
 * An event with another release's field must be refused, and so must a release that lacks a proper `migrate`.
 * The ledger is one more counter, far down a large context.
 * `side_actors.ts` has the models of creations and timers.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { keysUpTo, saved, SavingNodes } from "../keyed/saved/nodes.ts";
import { scenario } from "../support/sim_scenario.ts";
import {
  handlersOf,
  INITIAL,
  ledgerOf,
  nameOf,
  optionsOf,
  type Release,
  releasesOf,
  statechartOf,
  unitOf,
} from "./releases.ts";
import { SideActors } from "./side_actors.ts";

/** The model of one counter of one actor. Its numbers are sets of bits. */
class Counter {
  sent = 0;
  acknowledged = 0;
  refused = 0;

  /** `required` has the events that were acknowledged before the value was asked for. */
  check(what: string, value: number, required = this.acknowledged): void {
    const events = value - INITIAL;
    const isPossible = Number.isInteger(events) && events >= 0 &&
      events <= this.sent && (events & required) === required &&
      (events & this.refused) === 0;
    assert.ok(isPossible, `${what} has ${events}: ${JSON.stringify(this)}`);
  }
}

async function trial(seed: number, isSaved: boolean): Promise<void> {
  await using all = new SavingNodes(seed);
  const dice = all.sim.random.fork("deployments");
  const below = (n: number): number => Math.floor(dice.next() * n);
  const pick = <Item>(items: readonly Item[]): Item =>
    items[below(items.length)]!;
  const releases = releasesOf(below), keys = keysUpTo(4);
  const machineOf = pick([handlersOf, statechartOf]);
  const counters = new Map<string, Counter>();
  const counterOf = (key: string, n: number): Counter => {
    const id = `${key} ${n}`;
    return counters.get(id) ?? counters.set(id, new Counter()).get(id)!;
  };
  const side = new SideActors(all, isSaved);
  const start = async (release: Release) => {
    const machine = machineOf(release),
      options = {
        ...optionsOf(release),
        ...isSaved ? { ...saved, idleMs: 1_500 } : { store: undefined },
      };
    const node: any = await all.saving(machine, options);
    side.host(node, release);
    node.host("ledger", ledgerOf(release), isSaved ? saved : {});
    const careless = [(stored: any) => stored];
    for (
      const migrate of release.major > 1 ? [...careless, undefined] : careless
    ) {
      assert.throws(
        () =>
          node.host("room", machine, { ...options, migrate, replace: true }),
        /migrate: (takes no version|is needed)/,
      );
    }
    return { release, node };
  };
  const hosts = [await start(releases[0]!), await start(releases[0]!)];
  const calls: Promise<unknown>[] = [], checks: (() => void)[] = [];
  const call = (isLedger: boolean): void => {
    const { node, release } = pick(hosts),
      key = isLedger ? "ledger" : pick(keys);
    const [n, type] = isLedger ? [0, "book"] : pick([...release.events]);
    const counter = counterOf(key, n);
    const actor = node.actor(isLedger ? "ledger" : "room", key);
    const amount = counter.sent + 1, before = counter.acknowledged;
    if (amount === INITIAL) return;
    counter.sent += amount;
    const answered = (value: number): void => {
      counter.acknowledged += amount;
      checks.push(() => counter.check(`${key} ${n}`, value, before + amount));
    };
    const failed = ({ code, message }: any): void => {
      const isRefused = code === "unhandled" || code !== "timeout" &&
          /Unknown version|option migrate|lacks event\.amount/.test(message);
      if (isRefused) counter.refused += amount;
      else checks.push(() => assert.match(code, /timeout|stopped|no/, message));
    };
    // An open tab may be from any release.
    const { field } = below(4) === 0 ? pick(releases) : release;
    for (let left = isLedger ? 3 : 0; left > 0; left--) {
      calls.push(Promise.allSettled([actor.ask({ type, isProbe: true })]));
    }
    calls.push(actor.ask({ type, [field]: amount }).then(answered, failed));
  };
  const traffic = async (): Promise<void> => {
    calls.push(side.call(hosts[0]!.node, releases));
    call(true);
    for (let n = 0; n < 6; n++) {
      call(false);
      await all.pass(below(400));
    }
  };

  let at = 0;
  for (let step = 0; step < 12; step++) {
    await traffic();
    const what = below(8), place = below(hosts.length);
    if (what === 0) {
      all.cut.add(hosts[place]!.node);
      await traffic();
      // A saved actor loses its latest changes with its host's lease, as the reference says.
      if (!isSaved) await all.pass(below(30_000));
      all.cut.clear();
      continue;
    }
    at = Math.max(0, Math.min(releases.length - 1, at + pick([1, 1, 2, -1])));
    const isOutage = what === 1;
    const leaving = isOutage ? hosts.splice(0) : hosts.splice(place, 1);
    const stopped = Promise.all(leaving.map(({ node }) => node.stop()));
    if (!isOutage) await traffic();
    await all.settle(stopped);
    while (hosts.length < 2) hosts.push(await start(releases[at]!));
  }
  await all.settle(Promise.all(calls));
  await all.settle(Promise.all(hosts.map(({ node }) => node.stop())));
  for (const check of checks) check();

  const { node, release: { major, events } } = await start(releases.at(-1)!);
  for (const key of keys) {
    const context = await all.contextOf(node, key);
    const child = machineOf === statechartOf &&
      await all.ask(node, key, { type: "child" });
    for (const n of events.keys()) {
      const value = context[nameOf(n, major)] / unitOf(major);
      counterOf(key, n).check(`At the end, ${key} ${n}`, value);
      if (child) assert.equal(child[nameOf(n, 1)], value);
    }
  }
  const probe = node.actor("ledger", "ledger").ask({
    type: "book",
    isProbe: true,
  });
  counterOf("ledger", 0).check(
    "At the end, the ledger",
    await all.settle(probe),
  );
  await side.check(node);
  assert.ok(counters.values().some(({ acknowledged }) => acknowledged > 0));
}

for (const kind of ["durable", "saved"]) {
  scenario(
    `deployments and rollbacks leave ${kind} actors with each acknowledged event, once`,
    (seed) => trial(seed, kind === "saved"),
    { count: 32, known: kind === "durable" ? [943389835] : [] },
  );
}
