/**
 * The specification of saved actors, as a seeded random trial on the simulated network. Each `fault(rule, …)` is one of its
 * rules. In all worlds, nodes join and stop, requests are repeated, subscribers watch, and pages come and go. The rules
 * for pages are in `trial_pages.ts`.
 *
 * A state is the number of its latest step, and the trial knows each step's parent. So it knows what any state descends from.
 * A step is _safe_ once a running copy has had it for `everyMs` and a few writes while the store worked for that node.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { startNode } from "rookery";
import { simulation } from "rookery/sim";
import { assign, enqueueActions, fromCallback, setup } from "xstate";
import { hidingWriters, intercepted } from "../../support/store_link.ts";
import { KeepingStore } from "./keeping_store.ts";
import { pagesOf, QUIET_KEY } from "./trial_pages.ts";

export const worlds = {
  calm: "all nodes stop at once, and keys are deleted",
  store: "the store fails, is slow, and loses answers",
  hasty: "drain_ms leaves no time to move",
  rewind: "the database goes back in time",
  death: "nodes are killed, machines throw, and the store fails",
  split: "nodes are cut off or paused, with and without the store",
  mixed: "deaths, splits and a bad store come together",
  partial: "single links between nodes fail",
  clocks: "nodes whose clocks are hours apart die and are cut off",
  change: "some hosts have store: false",
} as const;

export type Kind = keyof typeof worlds;

const IDLE_MS = 4_000;
const RETURN_MS = 2_000; // a node may need this long to use a store that has come back
const RECOVER_MS = 20_000; // after a death or a heal, everything works again within this time
const WRITES = /^(append|takeLease|renewLease|endLease)$/;

interface Member {
  readonly id: string;
  readonly address: string;
  state: "starting" | "up" | "stopping" | "stopped" | "dead";
  node?: any;
  readonly saves: boolean;
  isPaused?: boolean;
  isFailing?: boolean; // it has reported that the store fails
  isCut?: boolean; // from the store
  goodFrom: number; // the store works for it from then on
}
interface Step {
  readonly n: number;
  readonly key: string;
  readonly serial: number; // of the event; negative for the timer that it has set
  readonly parent: Step | undefined;
  readonly firstAt: number; // when the first of its ancestors happened
  readonly at: number;
  readonly setsTimer: boolean;
  goodMs: number;
}

/** Returns the faults, and how often each thing has happened. `tell` gets the story. */
export async function trial(
  world: Kind,
  seed: number,
  tell: (line: string) => void = () => {},
) {
  const is = (...kinds: Kind[]) => kinds.includes(world);
  const counts: Record<string, number> = {};
  const count = (what: string, n = 1) => counts[what] = (counts[what] ?? 0) + n;
  const linkMs = seed % 3 === 0 ? 20 : 1;
  const sim = simulation({
      seed,
      conditions: { delayMsMin: linkMs / 2, delayMsMax: linkMs },
    }),
    dice = sim.random.fork("trial");
  const below = (n: number) => Math.floor(dice.next() * n),
    chance = (p: number) => dice.next() < p;
  const pick = <T>(all: readonly T[]): T => all[below(all.length)]!;
  const beganAt = sim.clock.nowMs(),
    now = () => Math.round(sim.clock.nowMs() - beganAt);
  const sleep = (ms: number) =>
    new Promise<void>((end) => sim.clock.setTimeout(end, ms));
  const say = (line: string) => tell(`${now()} ${line}`), faults: string[] = [];
  const fault = (rule: string, text: string) => {
    if (faults.length < 20) {
      faults.push(`${rule}: ${text} (${world}, at ${now()} ms)`);
    }
    say(`FAULT ${rule}: ${text}`);
  };
  const everyMs = pick([200, 1_000, 1_000, 6_000]),
    writeMs = is("hasty") ? 20 : pick([2, 20, 300]);
  const safeMs = everyMs + 5 * writeMs + 200,
    mayLose = is("death", "split", "mixed", "partial", "clocks");
  // A host with `store: false` can't load a key, and a rewind loses those that aren't in memory.
  const mayIdle = !is("rewind", "change");
  let isChanging = is("change");
  const stops = new Map<Member, Promise<void>>();

  const members: Member[] = [],
    steps: Step[] = [undefined!],
    reports: any[] = [];
  const copies = new Set<{ on: Member; key: string; self: any }>();
  const watchers = new Set<
    { on: Member; key: string; seen?: number; end(): void }
  >();
  const causes = new Map<string, number>(); // how often a key may have fallen back; `*` counts for all keys
  const excuse = (key: string, n = 1) =>
    causes.set(key, (causes.get(key) ?? 0) + n);
  const deletedAt = new Map<string, number>(),
    deletingUntil = new Map<string, number>();
  let lastSerial = 0,
    open = 0,
    troubleUntil = -1,
    splitUntil = -1,
    silentAt = -1,
    restartedAt = 0;
  const up = () => members.filter(({ state }) => state === "up"),
    awake = () => up().filter((on) => !on.isPaused);
  const trouble = (ms: number) =>
    troubleUntil = Math.max(troubleUntil, now() + ms);
  const trailOf = (n: number) => {
    const trail: Step[] = [];
    for (let step: Step | undefined = steps[n]; step; step = step.parent) {
      trail.push(step);
    }
    return trail;
  };
  const mayBeDeleted = (step: Step) =>
    step.firstAt <= (deletingUntil.get(step.key) ?? -1);

  // One database. Each node reaches it over a line of its own, which delays calls and loses them or their answers.
  let database: any = new KeepingStore(),
    journal: { at: number; name: string; given: unknown[] }[] = [];
  let isDown = false, lossRate = 0;
  const written = { calls: 0, rows: 0 };
  function lineOf(on: Member) {
    const { clock } = sim.host(on.address),
      hop = () => dice.next() * writeMs / 2;
    const call = (name: string, given: any[]) =>
      new Promise((resolve, reject) => {
        const fail = () =>
          clock.setTimeout(
            () => reject(new Error("no answer from the store")),
            hop(),
          );
        const isLost = name === "append" && given[0].length > 0 &&
            chance(lossRate),
          isLate = isLost && chance(0.3);
        if (isLost) {
          on.goodFrom = Math.max(on.goodFrom, now() + RETURN_MS + writeMs),
            count("lost answers");
        }
        if (isLate) fail(); // the write arrives after the node has given up
        sim.clock.setTimeout(async () => {
          if (isDown || on.isCut) return fail();
          if (WRITES.test(name)) journal.push({ at: now(), name, given });
          if (name === "append" && given[0].length > 0) {
            written.calls++, written.rows += given[0].length;
          }
          const answer = await database[name](...given);
          if (isLost) fail();
          else clock.setTimeout(() => resolve(answer), hop());
        }, isLate ? below(1_500) : hop());
      });
    // A rewind replaces `database`, so each call looks it up again.
    const link = intercepted(
      database,
      (_call, method, given) => call(String(method), given),
      {
        open: () => Promise.resolve(),
        watchWriters: (...given: unknown[]) => database.watchWriters(...given),
      },
    );
    const tellsOfWriters = is("split", "mixed") && seed % 2 === 1;
    return tellsOfWriters ? link : hidingWriters(link);
  }
  const storeReturns = (all: Member[]) =>
    all.forEach((on) => on.goodFrom = now() + RETURN_MS + 4 * writeMs);

  const pages = pagesOf({
    ...{ sim, now, sleep, below, say, fault, count, trailOf },
    servers: awake,
    nextSerial: () => ++lastSerial,
    mayFail: (at) => at <= troubleUntil,
    contextOf: (wanted) =>
      [...copies].find(({ key }) => key === wanted)?.self.getSnapshot().context,
    async storedOf(key) {
      const row = await database.load(`board/${key}`);
      return row && JSON.parse(row.state).machine?.snapshot.context;
    },
  });

  function stepped(
    on: Member,
    { key, step }: any,
    { serial, ringMs, dueAt }: any,
  ) {
    const parent = steps[step], trail = trailOf(step), n = steps.length;
    if (now() > splitUntil) check(key, step);
    steps.push({
      n,
      key,
      serial,
      parent,
      at: now(),
      firstAt: parent?.firstAt ?? now(),
      setsTimer: ringMs > 0,
      goodMs: 0,
    });
    say(
      `board/${key} on ${on.id}: step ${n} after ${step}, for event ${serial}`,
    );
    if (trail.some((each) => each.serial === serial)) {
      fault("once", `board/${key} has event ${serial} twice`);
    }
    pages.processed(serial, trail);
    if (now() < dueAt - 100) {
      fault("timer", `a timer of board/${key} rings ${dueAt - now()} ms early`);
    }
    return n;
  }
  /** Checks the state that a key has, while it can have only one copy. */
  function check(key: string, n: number) {
    const kept = new Set(trailOf(n)),
      lost = steps.filter((step) =>
        step?.key === key && !kept.has(step) && !mayBeDeleted(step)
      );
    const missed = lost.find(({ goodMs }) => goodMs >= safeMs || !mayLose);
    if (missed) {
      fault(
        mayLose ? "safe" : "orderly",
        `board/${key} has step ${n}, and lacks step ${missed.n} of ${missed.at} ms`,
      );
    }
    if (steps[n] && steps[n].firstAt < (deletedAt.get(key) ?? -1)) {
      fault("deleted", `board/${key} has step ${n} after its deletion`);
    }
    return lost;
  }
  function age() {
    for (const { on, self } of copies) {
      const isGood = !isDown && !on.isCut && !on.isPaused &&
        now() >= on.goodFrom;
      for (
        let step = steps[self.getSnapshot().context.step];
        step && step.goodMs < safeMs;
        step = step.parent!
      ) {
        if (step.at <= now() - 50) step.goodMs = isGood ? step.goodMs + 50 : 0;
      }
    }
  }

  function machineFor(on: Member, fits: boolean) {
    const probe = fromCallback(({ input }: any) => {
      const copy = { on, ...input };
      if (on.state === "dead") return;
      if (
        now() > splitUntil && [...copies].some(({ key }) => key === copy.key)
      ) fault("one copy", `board/${copy.key} runs twice`);
      copies.add(copy);
      say(`board/${copy.key} runs on ${on.id}`);
      return () => (copies.delete(copy),
        say(`board/${copy.key} ends on ${on.id}`));
    });
    const add = enqueueActions(({ context, event, enqueue }: any) => {
      const step = stepped(on, context, event), { serial, ringMs } = event;
      enqueue.assign({ step });
      if (ringMs) {
        enqueue.raise(
          { type: "add", serial: -serial, dueAt: now() + ringMs },
          { delay: ringMs },
        );
      }
      enqueue(() => event.reply?.(step));
    });
    const fail = () => {
      throw new Error("a bug in the machine");
    };
    return setup({ actors: { probe } }).createMachine({
      context: ({ input }: any) => ({ key: input, step: 0, present: [] }),
      invoke: {
        src: "probe",
        input: ({ context, self }: any) => ({ key: context.key, self }),
      },
      on: {
        add: { actions: add },
        fail: { actions: fail },
        "rookery.presence": {
          actions: assign({ present: ({ event }: any) => event.present }),
        },
        read: {
          actions: ({ context, event }: any) => event.reply(context.step),
        },
      },
      initial: fits ? "drawing" : "renamed",
      states: { [fits ? "drawing" : "renamed"]: {} },
    } as any);
  }

  async function join(fits = true) {
    const address = `10.0.0.${members.length + 1}`,
      saves = !isChanging || chance(0.5);
    const on: Member = {
      id: `n${members.length + 1}`,
      address,
      state: "starting",
      goodFrom: 0,
      saves,
    };
    if (is("clocks")) {
      sim.host(address).clock.aheadMs = (below(7) - 3) * 3_600_000;
    }
    if (!saves) count("hosts with store: false");
    const connect = members.filter(({ state }) =>
      state === "up" || state === "starting"
    ).map(({ address }) => `n@${address}`);
    members.push(on);
    say(`${on.id} joins`);
    const settings = {
      name: `n@${address}`,
      drain_ms: is("hasty") ? pick([0, 1, 3, 30]) : 10_000,
      distribution: { cookie: "a secret for this test", connect },
      durable: { store: lineOf(on) },
    };
    on.node = await startNode<any>(
      settings,
      sim.host(address),
      (event: any) => {
        if (on.state === "dead") return;
        if (/^(store_[fwr]|lease_|state_lost)/.test(event.type)) {
          say(
            `${on.id} reports ${JSON.stringify(event)}`,
          );
        }
        if (event.type === "store_failed" || event.type === "store_ready") {
          on
            .isFailing = event.type === "store_failed";
        }
        if (
          event.type === "actor_crashed" &&
          !/a bug in the machine/.test(event.reason)
        ) fault("crash", JSON.stringify(event));
        if (event.type !== "state_lost" || event.reason === "unfit") return;
        reports.push({ ...event, at: now() });
        if (
          is("calm", "store", "rewind", "change") &&
          !deletingUntil.has(event.actor.slice(6))
        ) fault("false report", JSON.stringify(event));
      },
    );
    const idleMs = mayIdle ? IDLE_MS : 600_000;
    on.node.host("board", machineFor(on, fits), {
      store: saves && { everyMs },
      idleMs,
      input: (key: string) => key,
    });
    pages.serveOn(on);
    on.state = "up";
    for (
      let left = 200;
      left > 0 && !on.node.health().isReady && !isDown;
      left--
    ) await sleep(50);
    await sleep(300);
    return on;
  }
  async function stop(on: Member) {
    say(`${on.id} stops`);
    on.state = "stopping";
    if (is("hasty")) trouble(RECOVER_MS);
    stops.set(on, on.node.stop());
    await stops.get(on);
    stops.delete(on);
    if (on.state === "stopping") on.state = "stopped";
    if ([...copies].some((copy) => copy.on === on)) {
      fault("stop", `a key still runs on ${on.id}`);
    }
  }
  function die(on: Member) {
    say(`${on.id} dies`);
    on.state = "dead";
    for (const copy of copies) if (copy.on === on) copies.delete(copy);
    excuse("*"), trouble(RECOVER_MS), count("deaths");
    if (up().length === 0) silentAt = now(); // nobody is left to report it
    const host = sim.network.host(on.address), isSilent = chance(0.5);
    if (isSilent) host.setInterface("down");
    pages.serverDies(on, isSilent), pages.disturb()();
    if (chance(0.3)) pages.leaveAll();
    host.kill();
    sim.clock.setTimeout(() => sim.host(on.address).clock.sleep(), 0);
  }

  /** Returns undefined if the call fails. */
  async function call(
    on: Member,
    key: string,
    what: string,
    make: (handle: any) => Promise<any>,
  ) {
    const at = now();
    try {
      return await make(on.node.actor("board", key));
    } catch (error: any) {
      say(`${what} of board/${key} on ${on.id} fails: ${error.message}`);
      if (on.state === "up" && at > troubleUntil) {
        fault(
          "call",
          `${what} of board/${key} on ${on.id} at ${at}: ${error.message}`,
        );
      }
    }
  }
  const read = (on: Member, key: string) =>
    call(on, key, "read", (board) => board.ask({ type: "read" }));
  async function add(on: Member, key: string) {
    // A saved timer is due by the clock of the node that loads it.
    const event = {
      type: "add",
      serial: ++lastSerial,
      ringMs: chance(0.1) && !is("clocks") ? 1 + below(9_000) : 0,
    };
    const options = chance(0.3) ? { id: `request ${event.serial}` } : undefined;
    const first = await call(
      on,
      key,
      "add",
      (board) => board.ask(event, options),
    );
    if (!options) return;
    open++;
    await sleep(below(chance(0.5) ? 1_000 : 8_000)); // a page repeats it, perhaps after an idle stop or a death
    const other = pick(awake()),
      again = other &&
        await call(other, key, "add", (board) => board.ask(event, options));
    open--, count("repetitions");
    if (
      first && again && first !== again && !mayLose && !deletingUntil.has(key)
    ) fault("once", `board/${key} answers differently`);
  }
  async function remove(on: Member, key: string) {
    const at = now();
    say(`${on.id} deletes board/${key}`);
    deletingUntil.set(key, at + 25_000); // if the call fails, it may still take effect
    const isDeleted = await call(
      on,
      key,
      "delete",
      (board) => board.delete().then(() => true),
    ).finally(pages.disturb());
    if (!isDeleted) return void excuse(key);
    deletedAt.set(key, at), deletingUntil.set(key, now()), count("deletions");
  }
  function watch(on: Member, key: string) {
    const watcher = {
      on,
      key,
      seen: undefined,
      end: () => (subscription.unsubscribe(), void watchers.delete(watcher)),
    };
    const subscription = on.node.actor("board", key).subscribe({
      next: ({ context }: any) => watcher.seen = context.step,
      error: (error: any) =>
        on.state === "up" &&
        fault("subscriber", `board/${key} on ${on.id} ends: ${error.message}`),
    });
    watchers.add(watcher);
  }

  async function outage() {
    say("the store is down"), count("outages");
    const at = now(), ms = pick([300, 3_000, 12_000]), ends = pages.disturb();
    isDown = true, trouble(ms + 8_000);
    await sleep(Math.min(ms, 1_500));
    const running = [...copies].map(({ key }) => key);
    if (up().length > 2 && chance(0.4)) await stop(pick(up())); // its keys move without the store
    await sleep(Math.max(0, at + ms - now()));
    if (is("store") && ms > 1_500) {
      if (!up().every((on) => on.isFailing)) {
        fault("outage", "a node doesn't report it");
      }
      const asked = running.filter((key) => !deletingUntil.has(key)).map((
        key,
      ) =>
        pick(up()).node.actor("board", key).ask(
          { type: "read" },
          { timeoutMs: 2_000 },
        )
          .catch(() =>
            fault("outage", `board/${key} was in memory, and no longer answers`)
          )
      );
      await Promise.all(asked);
    }
    isDown = false,
      storeReturns(members),
      trouble(8_000),
      say("the store is back");
    ends();
  }
  async function split() {
    const on = pick(up()),
      kind = pick([
        "pause",
        "split",
        "split",
        "split without the store",
        "only the store",
      ]);
    say(`${on.id}: ${kind}`), count(kind), excuse("*");
    const ends = pages.disturb();
    troubleUntil = splitUntil = Infinity;
    const stopped = kind !== "pause" && up().length > 2 && chance(0.3) &&
      stop(on); // in the middle of its handover
    if (stopped) await sleep(dice.next() * 6 * linkMs);
    if (kind === "pause") {
      on.isPaused = true, sim.host(on.address).clock.sleep();
    }
    if (kind.startsWith("split")) sim.network.partition([[on.address]]);
    on.isCut = kind.endsWith("the store");
    await sleep(pick([3_000, 9_000, 22_000]));
    if (on.isPaused) sim.host(on.address).clock.wake();
    sim.network.heal(), say("heal");
    if (on.isCut && chance(0.7)) { // the nodes meet before the store can tell which copy counts
      const doubled = ["0", "1"].filter((key) =>
        [...copies].filter((copy) => copy.key === key).length > 1
      );
      await sleep(9_000);
      for (const { key, self } of copies) {
        if (doubled.includes(key) && is("split")) {
          check(key, self.getSnapshot().context.step);
        }
      }
    }
    if (on.isPaused || on.isCut) storeReturns([on]);
    on.isPaused = on.isCut = false, ends();
    troubleUntil = splitUntil = now() + RECOVER_MS;
    await Promise.all([stopped, sleep(7_000)]); // until the nodes have met again
  }
  async function cutLinks() {
    const on = pick(up()),
      others = up().filter((other) => other !== on),
      isOneWay = chance(0.3);
    const links = others.filter((_, at) => at === 0 || at > 1 && chance(0.5))
      .flatMap(({ address }) =>
        [[on.address, address], [address, on.address]].slice(
          0,
          isOneWay ? 1 : 2,
        )
      );
    say(`links fail: ${links.join(" ")}`), count("failed links"), excuse("*");
    const ends = pages.disturb();
    troubleUntil = splitUntil = Infinity;
    for (const [from, to] of links) {
      sim.network.setLink(from!, to!, { lossRate: 1 });
    }
    await sleep(pick([3_000, 9_000, 22_000]));
    for (const [from, to] of links) sim.network.setLink(from!, to!, null);
    say("heal"), ends();
    troubleUntil = splitUntil = now() + RECOVER_MS;
    await sleep(7_000);
  }
  async function rewind() {
    await sleep(2_000); // what the database loses of a key that isn't in memory is gone, so it keeps the last stop of all
    const at = Math.max(restartedAt, now() - 1_500 - below(6_000)),
      restored: any = new KeepingStore();
    say(`the database goes back to ${at} ms`), count("rewinds");
    journal = journal.filter((entry) => entry.at <= at);
    for (const { name, given } of journal) void restored[name](...given);
    database = restored, trouble(15_000), pages.disturb()();
    for (const on of members) on.goodFrom = now() + 9_000; // leases from the past must run out
    for (const step of steps) if (step) step.goodMs = 0; // only those that a copy still has become safe again
    excuse("*"), deletedAt.clear(), silentAt = now();
    await sleep(is("rewind") ? 8_000 : 10_000 + safeMs);
    if (is("death")) die(pick(up())), await join();
  }
  async function restartAll() {
    say("all stop"), count("stops of all"), trouble(Infinity);
    const ends = pages.disturb();
    if (chance(0.3)) pages.leaveAll();
    if (is("death") && chance(0.3)) up().forEach(die);
    else if (chance(0.5)) await Promise.all(up().map(stop));
    else for (const on of up()) await stop(on), await sleep(pick([0, 1_500]));
    restartedAt = now();
    await join().finally(ends);
    await join();
    troubleUntil = now() + (is("calm") ? 0 : RECOVER_MS);
  }
  async function churn() {
    const moves: (() => unknown)[] = [
      () => up().length < 4 && join(),
      () => up().length > 2 && stop(pick(up())),
    ];
    if (!is("split", "mixed", "partial", "clocks", "change")) {
      moves.push(restartAll);
    }
    if (!is("rewind", "change")) {
      moves.push(() => remove(pick(up()), `${2 + below(4)}`));
    }
    if (is("store", "death", "mixed")) moves.push(outage);
    if (is("store")) moves.push(outage);
    if (is("rewind", "death")) moves.push(rewind);
    if (is("split", "mixed", "clocks")) moves.push(split, split);
    if (is("partial")) moves.push(cutLinks, cutLinks);
    if (is("change")) moves.push(() => join().then(() => stop(up()[0]!)));
    if (is("death", "mixed", "clocks")) {
      moves.push(async () => {
        const on = pick(up());
        if (chance(0.4)) {
          void (chance(0.5) ? stop(on) : up().length < 4 && join()),
            await sleep(dice.next() * (writeMs + 10 * linkMs)); // keys are moving
        }
        if (on.state !== "stopped") die(on);
        await sleep(below(7_000));
        for (let left = 2; left > 0 && up().length < 3; left--) await join();
        if (chance(0.5)) await sleep(15_000); // pages must be right by then
      });
      moves.push(
        () => (trouble(3_000),
          pick(up()).node.actor("board", `${below(3)}`).send({ type: "fail" }),
          count("exceptions")),
      );
    }
    for (let left = 3 + below(3); left > 0; left--) {
      await sleep(pick([20, 500, 4_000]) * dice.next());
      lossRate = is("store", "death", "mixed") ? pick([0, 0.15]) : 0;
      if (lossRate > 0) trouble(15_000);
      await pick(moves)();
    }
    lossRate = 0;
  }

  async function story() {
    void (async () => {
      for (let left = 12_000; left > 0; left--) await sleep(50), age();
    })();
    await Promise.all([join(), join(), join()]);
    let isLoaded = true, hasPages = true;
    void (async () => {
      for (let left = 1_200; hasPages && left > 0; left--) {
        await sleep(500), await pages.check();
      }
    })();
    const load = (async () => {
      for (let left = 3_000; isLoaded && left > 0; left--) {
        const on = pick(awake()),
          key = `${below(chance(0.7) ? 2 : +QUIET_KEY)}`,
          what = dice.next(); // two keys are busy, the others go idle
        if (on && what < 0.04 && watchers.size < 8) watch(on, `${below(8)}`);
        else if (what > 0.85) pages.act();
        else if (on) void (what < 0.15 ? read : add)(on, key);
        await sleep(below(240));
      }
    })();
    await sleep(2_000);
    await churn();
    isChanging = false;
    for (const on of up()) if (!on.saves) await join(), await stop(on);
    await sleep(1_000);
    isLoaded = false;
    await load;
    for (
      let left = 300;
      left > 0 &&
      (open > 0 || pages.isBusy || now() <= Math.max(troubleUntil, splitUntil));
      left--
    ) await sleep(200);
    pages.leaveAll();
    await sleep(1_000);

    say("all is quiet");
    const keys = Array.from({ length: 14 }, (_, n) => `${n}`),
      readAll = () => Promise.all(keys.map((key) => read(pick(up()), key)));
    for (let left = 4; left > 0; left--) await readAll(), await sleep(2_400); // loads all keys, and lets their timers ring
    for (let left = safeMs; left > 0; left -= 2_000) {
      await readAll(), await sleep(2_000);
    }
    const before = { ...written }, states = await readAll();
    await sleep(2_500), await readAll(), await sleep(1_000);
    if (written.rows > before.rows) {
      fault(
        "cost",
        `${written.rows - before.rows} writes for keys that don't change`,
      );
    }
    for (const { on, key, seen } of watchers) {
      if (on.state === "up" && seen !== states[+key]) {
        fault(
          "subscriber",
          `${on.id} sees step ${seen} of board/${key}, not ${states[+key]}`,
        );
      }
    }
    for (const key of keys) {
      const trail = trailOf(states[+key]), lost = check(key, states[+key]);
      count("steps", trail.length), count("lost steps", lost.length);
      const silent = trail.find(({ setsTimer, serial }) =>
        setsTimer && !trail.some((each) => each.serial === -serial)
      );
      if (silent) {
        fault(
          "timer",
          `the timer of step ${silent.n} of board/${key} never rings`,
        );
      }
      const branches = lost.filter(({ parent }) => !lost.includes(parent!));
      if (branches.length > (causes.get(key) ?? 0) + (causes.get("*") ?? 0)) {
        fault("turns", `board/${key} fell back ${branches.length} times`);
      }
      for (const { n, at, serial } of branches) {
        const isTold = reports.some((report) =>
          report.at >= at && [`board/${key}`, "board/*"].includes(report.actor)
        );
        if (!isTold && at > silentAt && serial > 0) {
          fault("unreported", `board/${key} has lost step ${n}`);
        }
      }
    }
    for (const watcher of [...watchers]) watcher.end();
    pages.checkOutcomes(), hasPages = false;

    say("many changes");
    const start = { ...written }, startAt = now();
    for (let left = 8; left > 0; left--) {
      const ask = (key: string) =>
        call(
          pick(up()),
          key,
          "add",
          (board) => board.ask({ type: "add", serial: ++lastSerial }),
        );
      await Promise.all(keys.map(ask)), await sleep(everyMs / 8);
    }
    await sleep(safeMs);
    const rows = written.rows - start.rows,
      calls = written.calls - start.calls,
      rounds = (now() - startAt - safeMs) / everyMs + 4;
    // Of the four, two are for the start and the idle stop of a key.
    if (rows > keys.length * rounds || calls > 0.8 * rows) {
      fault("cost", `${rows} rows in ${calls} writes`);
    }
    if (mayIdle) await sleep(1.5 * IDLE_MS + safeMs);
    if (mayIdle && copies.size > 0) {
      fault("idle", `${copies.size} keys still run`);
    }

    say("a deployment of code that doesn't fit");
    const last = await Promise.all(
      keys.map((key) =>
        call(
          pick(up()),
          key,
          "add",
          (board) => board.ask({ type: "add", serial: ++lastSerial }),
        )
      ),
    );
    const old = up(), early = chance(0.5) && await join(false);
    await Promise.all(old.map(stop));
    const unfit = early || await join(false);
    await sleep(2_000);
    const why = await unfit.node.actor("board", "0").ask({
      type: "add",
      serial: ++lastSerial,
    }).then(() => "it answers", String);
    if (!/drawing/.test(why)) {
      fault(
        "unfit",
        `a call should name the state that is missing, but: ${why}`,
      );
    }
    troubleUntil = -1;
    await remove(unfit, "1");
    await stop(unfit);
    const fresh = await join(), found = await readAll();
    const wrong = keys.find((key) =>
      found[+key] !== (key === "1" ? 0 : last[+key])
    );
    if (wrong) {
      fault(
        "unfit",
        `board/${wrong} has step ${found[+wrong]} afterwards, and had ${
          last[+wrong]
        }`,
      );
    }
    const listed = await fresh.node.count("board");
    if (listed !== keys.length - 1) fault("count", `${listed} keys are stored`);
    await stop(fresh);
  }

  // Clients spread their attempts by chance, and warn if their events have to wait.
  const { random } = Math, { warn } = console;
  Math.random = () => dice.next();
  console.warn = say;
  try {
    let isDone = false;
    const done = story().finally(() => isDone = true);
    done.catch(() => {});
    await sim.clock.runUntilAsync(() => isDone || faults.length > 0, 590_000);
    if (isDone) await done;
    else if (faults.length === 0) fault("settles", "the trial hangs");
  } catch (error: any) {
    fault("throws", error?.stack ?? String(error));
  }
  const found = [...faults];
  pages.leaveAll();
  // A node that died while it stopped holds a real timer, which would outlive the test.
  for (const on of stops.keys()) sim.host(on.address).clock.wake();
  await sim.clock.runUntilAsync(() => stops.size === 0, 70_000);
  Math.random = random, console.warn = warn;
  return { faults: found, counts };
}
