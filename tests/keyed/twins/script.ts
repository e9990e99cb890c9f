/**
 * The calls and troubles of a seed, which both twins get. After each round, the answers, the actions that have run and the
 * running promises are compared. Most keys aren't called for that, so a timer that waits for a call is noticed.
 *
 * A round has fixed times, in seconds:
 *
 *     0 to 3.2  events      6.2 to 7.8  timers      from 4.5 or 13  trouble      29  the comparison
 *
 * Each delay ends in the timers' part of a later round. So a timer that an outage has made late doesn't shift those after it.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { Dice } from "../moves_trial/dice.ts";
import { Cluster, ROUND_MS } from "./cluster.ts";
import { EVENTS } from "./random_machine.ts";
import type { Transcript } from "./transcript.ts";

const ROUNDS = 6, KEYS = ["0", "1", "2"];

const troubles = [
  "none",
  "join",
  "stop",
  "restart",
  "downtime",
  "outage",
  "absence",
  "rollback",
  "deployment",
  "death",
] as const;

type Trouble = typeof troubles[number];

/** Returns the first difference between the twins of a seed. */
export async function compareTwins(seed: number): Promise<string | undefined> {
  // XState warns of events for actors that have stopped.
  const { warn } = console;
  console.warn = () => {};
  try {
    const durable = await new Script(seed, false).play();
    assert.ok(durable.lineCount > 50, "Too little has happened");
    return durable.firstDifference(await new Script(seed, true).play());
  } finally {
    console.warn = warn;
  }
}

class Script {
  readonly #dice: Dice;
  readonly #cluster: Cluster;
  /** The first code that each offer has answered. */
  readonly #codes = new Map<string, number>();
  /** Each sends a request with its id again. */
  readonly #repeats: (() => unknown)[] = [];
  #round = 0;
  #deaths = 0;

  constructor(seed: number, isSaved: boolean) {
    this.#dice = new Dice(`script ${seed}`);
    this.#cluster = new Cluster(seed, isSaved, this.#dice);
  }

  async play(): Promise<Transcript> {
    const cluster = this.#cluster, told = this.#tell();
    let isDone = false;
    told.then(() => isDone = true, () => isDone = true);
    await cluster.sim.clock.runUntilAsync(
      () => isDone,
      (ROUNDS + 2) * ROUND_MS,
    );
    assert.ok(isDone, "The script hangs");
    await told;
    await cluster.sim.settle(cluster.stopAll());
    return cluster.seen;
  }

  async #tell(): Promise<void> {
    const cluster = this.#cluster, { below, pick } = this.#dice;
    for (let left = 1 + below(2); left > 0; left--) await cluster.join();
    await this.#until(-1_000);
    if (cluster.isSaved) {
      cluster.hosts[0]!.node.actor("room", "1").send({ type: "start" });
    }
    await Promise.all(KEYS.flatMap((key) => [
      this.#ask(`m/${key}`, { type: "A" }),
      this.#ask(`offer/${key}`, { type: "add" }),
    ]));
    for (; this.#round < ROUNDS; this.#round++) {
      const trouble = pick(troubles);
      await this.#until(0);
      cluster.note("round", trouble);
      await this.#sendEvents();
      await this.#duringTimers(trouble);
      await this.#afterTimers(trouble);
      await this.#endRound();
    }
  }

  async #sendEvents(): Promise<void> {
    const cluster = this.#cluster, { below, chance, pick } = this.#dice;
    void this.#ask(`lot/${this.#round}`, { type: "bid" });
    void this.#ask(`offer/${pick(KEYS)}`, { type: "add" });
    void this.#ask("drawer/1", { type: "keep", isOdd: true });
    void this.#askCode(`offer/c${below(3)}`);
    for (let slot = 0, slots = pick([0, 4, 8, 8]); slot < slots; slot++) {
      await this.#until(400 * slot);
      cluster.isBroken = chance(0.35);
      this.#act(`${this.#round}.${slot}`);
      await cluster.sleep(150);
      cluster.isBroken = false;
    }
    await this.#until(4_000);
    void this.#ask("drawer/1", { type: "keep" });
    await this.#until(4_500);
  }

  /** Does one thing to a random machine. */
  #act(requestId: string): void {
    const { below, pick } = this.#dice;
    const id = `m/${pick(KEYS)}`,
      event = { type: pick([...EVENTS, "ALL", "ALL"]) };
    const index = below(100), end = pick(["succeed", "fail"]);
    const ask = (): Promise<string> => this.#ask(id, event);
    const askOnce = (): Promise<string> =>
      this.#ask(id, event, { id: requestId });
    pick<() => unknown>([
      ask,
      ask,
      ask,
      () => this.#actor(id).send(event),
      () => this.#read(id),
      () => this.#repeats.shift()?.(),
      // Only durable actors remember the id of an event that they have ignored or failed.
      async () =>
        /unhandled|throws/.test(await askOnce()) || this.#repeats.push(askOnce),
      () => {
        const names = this.#promises, name = names[index % names.length]!;
        for (const { work } of this.#cluster.hosts) {
          work.get(name)?.[end]();
          work.delete(name);
        }
      },
    ])();
  }

  async #duringTimers(trouble: Trouble): Promise<void> {
    const cluster = this.#cluster,
      { chance, pick } = this.#dice,
      { hosts } = cluster;
    if (trouble === "outage") {
      cluster.isStoreDown = true;
      await this.#until(9_000);
      // Its keys move with their unconfirmed events.
      if (hosts.length > 1 && chance(0.6)) await cluster.stop(pick(hosts));
      await this.#until(pick([9_000, 19_000]));
      cluster.isStoreDown = false;
    } else if (trouble === "absence") {
      // The senders restart before their recipients have a host.
      await cluster.stopAll();
      await cluster.join(cluster.version, false);
      await this.#until(13_000);
      await cluster.stopAll();
      await cluster.join();
    } else if (trouble === "downtime") {
      await cluster.stopAll();
      await this.#until(13_000);
      await cluster.join();
      if (!chance(0.6)) return;
      await Promise.all([
        this.#ask(`lot/${Math.max(0, this.#round - 1)}`, { type: "bid" }),
        this.#ask(`m/${pick(KEYS)}`, { type: pick(EVENTS) }),
      ]);
    } else {
      await this.#until(6_000);
      cluster.isBroken = chance(0.4);
      await this.#until(8_000);
      cluster.isBroken = false;
      await this.#until(13_000);
    }
  }

  async #afterTimers(trouble: Trouble): Promise<void> {
    const cluster = this.#cluster, { hosts } = cluster;
    if (trouble === "join" && hosts.length < 3) await cluster.join();
    else if (trouble === "restart") {
      await cluster.stopAll();
      await cluster.join();
    } else if (trouble === "stop" || trouble === "death") {
      if (hosts.length < 2) {
        await cluster.join();
        await cluster.sleep(1_000);
      }
      const host = this.#dice.pick(hosts);
      // Everything is saved by now, so even a death must change nothing.
      const dies = trouble === "death" && cluster.everyMs <= 1_000 &&
        this.#deaths++ < 2;
      await (dies ? cluster.kill(host) : cluster.stop(host));
    } else if (trouble === "rollback" || trouble === "deployment") {
      const old = [...hosts], next = await cluster.join(cluster.version + 1);
      await cluster.sleep(1_000);
      await Promise.all(
        KEYS.map((key) => this.#actor(`offer/${key}`).snapshot()),
      );
      if (trouble === "deployment") cluster.version++;
      for (const host of trouble === "rollback" ? [next] : old) {
        await cluster.stop(host);
      }
    }
  }

  async #endRound(): Promise<void> {
    const cluster = this.#cluster, types = ["m", "tally", "ledger", "offer"];
    await this.#until(29_000);
    cluster.note("promises", this.#promises.join());
    if (this.#round === ROUNDS - 1) {
      await Promise.all(
        KEYS.flatMap((key) =>
          types.map((type) => this.#read(`${type}/${key}`))
        ),
      );
    }
    if (cluster.beatAtMs > ROUND_MS) {
      cluster.note("room/1", "its loop still runs");
    }
    cluster.seen.endRound();
  }

  get #promises(): string[] {
    return this.#cluster.hosts.flatMap(({ work }) => [...work.keys()]).sort();
  }

  /** Waits for a time of this round. */
  #until(ms: number): Promise<void> {
    return this.#cluster.sleep(this.#round * ROUND_MS + ms - this.#cluster.now);
  }

  #actor(id: string): any {
    return this.#dice.pick(this.#cluster.hosts).node.actor(...id.split("/"));
  }

  async #ask(
    id: string,
    event: any,
    options?: object,
    show: (answer: any) => string = String,
  ): Promise<string> {
    const text = await this.#actor(id).ask(event, options).then(
      show,
      this.#showFailure,
    );
    this.#cluster.note(`answers of ${id}`, `${event.type} ${text}`);
    return text;
  }

  #askCode(id: string): Promise<string> {
    return this.#ask(id, { type: "code" }, {}, (code) => {
      if (!this.#codes.has(id)) this.#codes.set(id, code);
      return code === this.#codes.get(id) ? "stays" : "has changed";
    });
  }

  async #read(id: string): Promise<void> {
    const show = (
      { value, context: { n, serial, list, price } }: any,
    ): string => JSON.stringify({ value, n, serial, list, price });
    const text = await this.#actor(id).snapshot().then(show, this.#showFailure);
    this.#cluster.note(`state of ${id}`, text);
  }

  readonly #showFailure = (error: any): string => {
    const { code, message, cause } = error;
    const thrown = this.#cluster.isSaved
      ? code === "exit" && cause
      : !code && error;
    return thrown ? `throws: ${thrown.message}` : `fails: ${code ?? message}`;
  };
}
