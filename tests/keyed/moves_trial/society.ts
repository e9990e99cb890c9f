/**
 * Ten keys of two types call each other, a durable actor and a named one, while hosts join and stop. Some of those are slow
 * to connect, have a wrong clock, or have an older machine that can't run the keys. No call may fail, and no event may be
 * lost, repeated or overtaken.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { MemoryStore } from "rookery/durable";
import { Cluster } from "./cluster.ts";
import { Dice } from "./dice.ts";
import { memberOn, ODD, partsOf, recorder, Records } from "./members.ts";
import { migrating } from "../../support/migrations.ts";

const types = ["left", "right"];
const ids = types.flatMap((type) =>
  [1, 2, 3, 4, 5].map((key) => `${type}/${key}`)
);

export class Society {
  readonly #dice: Dice;
  readonly #cluster: Cluster;
  readonly #records: Records;
  /** Undefined for the default. */
  readonly #drainMs: number | undefined;
  readonly #limits: object;
  /** The node of the durable and the named actor. It hosts no keys, and never stops. */
  #home: any;
  /** Those that aren't stopping, and among them those whose machine fits. */
  readonly #hosts: any[] = [];
  readonly #fitting = new Set<any>();
  readonly #stops: Promise<void>[] = [];
  /** The number of notes that each node has sent. */
  readonly #sent = new Map<any, number>();
  /** Each repeats an ask that had an id. */
  readonly #repeats: (() => void)[] = [];
  #serial = 0;
  #openAsks = 0;
  readonly #isSaved: boolean;
  #hasOdd = false;
  #isCalling = true;

  constructor(seed: number, isSaved: boolean) {
    const { chance, pick } = this.#dice = new Dice(`society ${seed}`);
    const delaysMs = pick<[number, number]>([
      [0.1, 1],
      [0.1, 1],
      [1, 8],
      [10, 30],
    ]);
    this.#isSaved = isSaved;
    this.#cluster = new Cluster(seed, isSaved, ...delaysMs);
    this.#drainMs = pick([undefined, undefined, undefined, 8_000, 20_000]);
    this.#limits = chance(0.3) ? { frame_bytes_max: 300_000 } : {};
    this.#records = new Records(this.#cluster, this.#drainMs ?? 5_000);
  }

  /** Returns the first fault. */
  play(): Promise<string | undefined> {
    return this.#cluster.play(async () => {
      await this.#begin();
      void this.#keepCalling();
      await this.#deploy();
      await this.#cluster.sleep(4_500);
      this.#isCalling = false;
      await Promise.all(this.#stops);
      await this.#checkEnd();
    });
  }

  async #begin(): Promise<void> {
    const cluster = this.#cluster,
      records = this.#records,
      { chance } = this.#dice;
    const settings = { durable: { store: new MemoryStore() } };
    const home = this.#home = await cluster.start([], settings, this.#limits);
    home.host("ledger", recorder("ledger", records));
    home.spawn("audit", recorder("audit", records));
    await this.#join(true, 0);
    if (chance(0.6)) await this.#join(true, 0);
    cluster.mayLose = ({ type, actor, reason }) =>
      type === "state_lost" && actor === ODD && reason === "unfit" &&
      records.mayOddBeLost;
    this.#hasOdd = chance(0.3);
    if (this.#hasOdd) {
      await this.#ask(home, ODD, { type: "spoil" });
      const isWarned = await cluster.until(
        () =>
          cluster.events.some(({ type, message }) =>
            type === "state_warning" && /Socket/.test(message)
          ),
        10_000,
      );
      cluster.expect(
        isWarned,
        "kept",
        "nobody warns of a state that can't move",
      );
    }
    for (const id of ids.filter(() => chance(0.08))) {
      home.actor(...partsOf(id)).send(this.#event("watch"));
    }
  }

  async #deploy(): Promise<void> {
    const cluster = this.#cluster, drainMs = this.#drainMs;
    const { below, chance } = this.#dice;
    // No host takes keys while a new one meets the others, and an explicit drain_ms doesn't wait for that.
    const mayBeSlow = () =>
      !drainMs || cluster.stopAgesMs.every((ms) => ms > drainMs);
    for (let left = 3 + below(2); left > 0; left--) {
      await cluster.sleep(below(600));
      if (this.#fitting.size < 2 || chance(0.4)) {
        const fits = chance(0.7), isSlow = chance(0.25) && mayBeSlow();
        await this.#join(fits, isSlow ? 250 + below(100) : 0);
      }
      if (chance(0.3)) await cluster.sleep(below(400));
      if (chance(0.8)) this.#stopOne();
      if (chance(0.3)) this.#stopOne();
    }
  }

  async #checkEnd(): Promise<void> {
    const cluster = this.#cluster, { owed, counts } = this.#records;
    await cluster.until(() => this.#openAsks === 0 && owed.size === 0, 45_000);
    cluster.expect(
      owed.size === 0,
      "invisible",
      `${[...owed].slice(0, 3)} never arrived`,
    );
    for (const id of this.#isOddKept ? [...ids, ODD] : ids) {
      const { context: { count } } = await this.#home.actor(...partsOf(id))
        .snapshot();
      const expected = counts.get(id) ?? 0;
      cluster.expect(
        count === expected,
        "invisible",
        `${id} ends with ${count} events, not ${expected}`,
      );
    }
    // Each host may warn of `ODD`, and for each type of a machine that does not fit and of a parcel that is too large.
    const warnings = cluster.events.filter(({ type }) => /warning/.test(type));
    cluster.expect(
      warnings.length <= 5 * cluster.nodes.length,
      "kept",
      "the same warning is repeated",
    );
  }

  get #isOddKept(): boolean {
    return this.#hasOdd && !this.#records.mayOddBeLost;
  }

  /** `delayMs` is that of the new node's links until it is ready. */
  async #join(fits: boolean, delayMs: number): Promise<void> {
    const cluster = this.#cluster,
      { sim } = cluster,
      { chance, pick } = this.#dice;
    const address = cluster.nextAddress, drainMs = this.#drainMs;
    const others = cluster.nodes.map(({ name }) => name.split("@")[1]);
    const setLinks = (conditions: any) => {
      for (const other of others) {
        sim.network.setLink(address, other, conditions);
        sim.network.setLink(other, address, conditions);
      }
    };
    if (delayMs > 0) setLinks({ delayMsMin: delayMs, delayMsMax: delayMs });
    sim.host(address).clock.aheadMs = pick([0, 0, -90_000, 3_600_000]);
    const known = [this.#home, ...chance(0.5) ? [] : this.#hosts].map((
      { name },
    ) => name);
    const node = await cluster.start(
      known,
      drainMs ? { drain_ms: drainMs } : {},
      this.#limits,
    );
    cluster.say(
      `${node.name} ${
        fits ? "fits" : "doesn't fit"
      }, and has a delay of ${delayMs} ms`,
    );
    // The machine of a rollback can't continue what the present one has run.
    const migrate = migrating((state) => {
      if (!fits) throw new Error("written by a later version");
      return state;
    });
    const machine = memberOn(node, fits ? "2" : "1", cluster, this.#records);
    for (const type of types) {
      cluster.host(node, type, machine, {
        input: (key: string) => `${type}/${key}`,
        migrate,
      });
    }
    await cluster.ready(node);
    setLinks(null);
    await cluster.sleep(2 * delayMs);
    this.#hosts.push(node);
    if (fits) this.#fitting.add(node);
  }

  /** Begins to stop a host, but never the last one whose machine fits. */
  #stopOne(): void {
    const cluster = this.#cluster, hosts = this.#hosts, fitting = this.#fitting;
    const node = this.#dice.pick(
      hosts.filter((each) => !fitting.has(each) || fitting.size > 1),
    );
    if (!node) return;
    hosts.splice(hosts.indexOf(node), 1);
    fitting.delete(node);
    this.#records.mayOddBeLost ||= this.#records.holders.get(ODD) === node;
    const limitMs = (this.#drainMs ?? 20_000) + 50;
    this.#stops.push(
      cluster.stop(node).then((tookMs) =>
        cluster.expect(
          tookMs <= limitMs,
          "drain",
          `the stop of ${node.name} takes ${tookMs} ms`,
        )
      ),
    );
  }

  async #keepCalling(): Promise<void> {
    const cluster = this.#cluster, { pick } = this.#dice;
    // While a node stops, these two keys may never be without work, and wait for each other.
    const one = pick(ids),
      other = pick(ids),
      type = pick(["pay", "buy", undefined]);
    for (let tick = 0; this.#isCalling && tick < 5_000; tick++) {
      if (tick % 2 === 0) this.#call();
      if (type && cluster.stopAgesMs.some((ms) => ms < 6_000)) {
        void this.#ask(this.#home, one, { type, to: other, ms: 80 });
        void this.#ask(this.#home, other, { type, to: one, ms: 80 });
      }
      await cluster.sleep(40);
    }
  }

  /** Lets a random node make a random call. */
  #call(): void {
    const { below, chance, pick } = this.#dice, home = this.#home;
    const node = pick([home, ...this.#hosts]), id = pick(ids), to = pick(ids);
    const actor = node.actor(...partsOf(id));
    const ask = (event: object) => void this.#ask(node, id, event);
    const note = () => {
      const n = (this.#sent.get(node) ?? 0) + 1;
      this.#sent.set(node, n);
      return { ...this.#event("note"), from: node.name, n };
    };
    pick([
      () => {
        for (let left = 3; left > 0; left--) actor.send(note());
      },
      () => {
        actor.send(note());
        ask(note());
        actor.send(note());
      },
      () => ask({ type: "pay", to, ms: below(80) }),
      () => ask({ type: "buy", to }),
      () => actor.send({ ...this.#event("tell"), to, left: below(6) }),
      () => {
        const ms = pick([300, 2_000, 9_000]);
        const givesUp = ms === 9_000 && chance(0.5);
        if (!chance(0.25)) return;
        void this.#ask(
          home,
          id,
          { type: "poll", ms },
          {
            timeoutMs: givesUp ? 4_000 : 40_000,
            ...chance(0.5) && { id: `id${this.#serial}` },
          },
        );
      },
      () => {
        const options = { id: `id${this.#serial}` };
        const event = { ...this.#event("echo"), size: pick([1, 1, 140_000]) };
        void this.#ask(node, id, event, options).then(() =>
          this.#repeats.push(() => this.#ask(home, id, event, options, true))
        );
      },
      () => {
        if (chance(0.5)) this.#repeats.shift()?.();
        // A saved key rejects its events while its state can't be saved.
        else if (this.#isOddKept && !this.#isSaved) {
          void this.#ask(home, ODD, { type: "note" });
        }
      },
    ])();
  }

  #event(type: string): { type: string; op: string } {
    return { type, op: this.#records.owe(`${type}${++this.#serial}`) };
  }

  /** Only a caller that gives up may get an error, and one that repeats an ask whose long reply is no longer kept. */
  async #ask(
    node: any,
    id: string,
    given: any,
    options?: any,
    isRepeated = false,
  ): Promise<void> {
    const cluster = this.#cluster, sinceMs = Math.round(cluster.now);
    const event = given.op ? given : { ...given, ...this.#event(given.type) },
      { op } = event;
    this.#openAsks++;
    try {
      const answer = await node.actor(...partsOf(id)).ask(event, options);
      const isOwn = typeof answer !== "string" || answer.trim() === op;
      cluster.expect(isOwn, "invisible", `${op} gets another's answer`);
    } catch (error: any) {
      const isExcused =
        options?.timeoutMs < event.ms && error.code === "timeout" ||
        isRepeated && /no longer kept/.test(error.message);
      if (isExcused) this.#records.owed.delete(op);
      cluster.expect(
        isExcused,
        "answers",
        `${op}, asked by ${node.name} at ${sinceMs} ms, fails: ${error.message}`,
      );
    } finally {
      this.#openAsks--;
    }
  }
}
