/**
 * The programs on the nodes of the trial: they ask, send, subscribe and listen, and check what they get.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import type { Member, Progress, Referee } from "./referee.ts";
import type { World } from "./world.ts";

/** A new cluster may take this long to answer, in ms. */
export const START_MS = 3_000;

export interface Watcher {
  readonly on: Member;
  readonly id: string;
  readonly handle: any;
  readonly isListener: boolean;
  last?: Progress;
  end(): void;
}

/** The codes with which a call may fail in trouble. */
const troubles = ["noconnection", "timeout", "noproc", "exit", "stopped"];

export const shown = (progress: Progress | undefined): string =>
  `${progress?.life}:${progress?.n}`;

export function handleOf(on: Member, id: string): any {
  const [type, key] = id.split("/");
  return on.node.actor(type!, key);
}

export class Callers {
  readonly watchers = new Set<Watcher>();
  readonly pending = new Map<object, { on: Member; what: string }>();
  readonly #world: World;
  readonly #referee: Referee;
  readonly #up: () => readonly Member[];
  #lastSerial = 0;

  constructor(world: World, referee: Referee, up: () => readonly Member[]) {
    this.#world = world;
    this.#referee = referee;
    this.#up = up;
    // A watcher that can't reach a key can't keep it from being idle.
    referee.isWatched = (id) =>
      this.watchers.values().some((each) =>
        each.id === id && each.last && each.on.state === "up" &&
        !world.wasCut(each.on.address, referee.keyOf(id).lastOn?.address)
      );
  }

  /** Notes a promise that must settle. */
  track<T>(on: Member, what: string, promise: Promise<T>): Promise<T> {
    this.pending.set(promise, { on, what });
    return promise.finally(() => this.pending.delete(promise));
  }

  /** Does one random thing on a random node. */
  async act(): Promise<void> {
    const world = this.#world, on = world.pick(this.#up());
    const what = world.upTo(1), id = this.#someId();
    if (what < 0.06 && this.watchers.size < 24) this.watch(on, id, what < 0.03);
    else if (what < 0.07) world.pick([...this.watchers])?.end();
    else if (what < 0.15) {
      // A stream, so that messages are on their way whenever something changes.
      for (let n = 0; n < 12 && on.state === "up"; n++) {
        this.burst(on, id);
        await world.sleep(world.upTo(world.slowest));
      }
    } else if (what < 0.3) void this.#callJob(on);
    else this.burst(on, id);
  }

  /** A few calls for one key at once. */
  burst(on: Member, id = this.#someId()): void {
    const world = this.#world, isBusy = world.kind === "busy";
    for (let left = 1 + world.below(4); left > 0; left--) {
      if (world.chance(0.5)) {
        const isLong = isBusy && world.now > START_MS && world.chance(0.03);
        const slowMs = world.chance(0.2) ? world.below(300) : 0;
        void this.#askAtRandom(
          on,
          id,
          isLong ? 5_000 + world.below(2_000) : slowMs,
        );
      } else {
        const works = (isBusy || world.splitUntil === Infinity) &&
          ["counter/1", "counter/2"].includes(id);
        this.#send(on, id, { ...this.#stamp(on), ...this.#extras(), works });
      }
    }
  }

  /** Makes keys send each other events. */
  async chatter(): Promise<void> {
    const world = this.#world, on = world.pick(this.#up());
    for (let n = 0; n < 48 && on.state === "up"; n++) {
      const passTo = `${(n + 1) % 4}`;
      this.#send(on, `counter/${n % 4}`, { ...this.#stamp(on), passTo });
      if (n % 4 === 3) await world.sleep(world.upTo(world.slowest + 4));
    }
  }

  /** Resolves to the reply; to undefined if the call has failed. */
  ask(on: Member, id: string): Promise<Progress | undefined> {
    return this.#ask(on, id, { type: "ask", ...this.#stamp(on) });
  }

  watch(on: Member, id: string, isListener: boolean): void {
    const world = this.#world, handle = handleOf(on, id);
    const fault = (text: string) =>
      world.fault("watcher", `${on.id}, ${id}: ${text}`);
    const failed = (error?: Error) =>
      on.state === "up" && fault(`ends with ${error?.message}`);
    const heard = new Set<number>();
    let hasMissed = false;
    const hear = ({ life, n, serial }: any) => {
      const { last } = watcher;
      if (heard.has(serial)) fault(`hears event ${serial} again`);
      if (last && !hasMissed && (last.life !== life || last.n + 1 !== n)) {
        fault(`hears ${life}:${n} after ${shown(last)}, without onMissed`);
      }
      heard.add(serial);
      world.count("heard");
      watcher.last = { life, n };
      hasMissed = false;
    };
    const onMissed = () => {
      hasMissed = true;
      if (world.isSafe) fault("misses events");
    };
    const next = ({ context: { life, n } }: any) => {
      const { last } = watcher;
      const goesBack = last && (last.life !== life || last.n > n);
      if (world.isSafe && goesBack) fault("sees it go back");
      watcher.last = { life, n };
    };
    const subscription = isListener
      ? handle.on("added", hear, { onError: failed, onMissed })
      : handle.subscribe({ next, error: failed, complete: failed });
    const end = () => {
      subscription.unsubscribe();
      this.watchers.delete(watcher);
    };
    const watcher: Watcher = { on, id, handle, isListener, end };
    this.watchers.add(watcher);
  }

  #someId(): string {
    const world = this.#world;
    return world.chance(0.6)
      ? `counter/${world.below(world.chance(0.7) ? 6 : 4 + world.now / 600)}`
      : `room/${world.below(world.chance(0.5) ? 3 : 30)}`;
  }

  #stamp(on: Member) {
    return { serial: ++this.#lastSerial, from: on.id, seq: ++on.sent };
  }

  #extras() {
    const world = this.#world, extra = world.upTo(1);
    if (extra < 0.15) return { ringMs: 1 + world.below(4_000) };
    return extra > 0.7 ? { passTo: `${world.below(3)}` } : {};
  }

  #send(on: Member, id: string, event: any): void {
    if (this.#world.isSafe) {
      this.#referee.owed.set(event.serial, `${on.id} to ${id}`);
    }
    this.#world.count("sends");
    handleOf(on, id).send({ type: "add", ...event });
  }

  /** The client for browsers repeats calls with an id, also while they are under way, and perhaps at another node. */
  async #askAtRandom(on: Member, id: string, slowMs: number): Promise<void> {
    const world = this.#world;
    const event = {
      type: "ask",
      ...this.#stamp(on),
      ...this.#extras(),
      slowMs,
    };
    if (!world.isSafe || !id.startsWith("counter/") || !world.chance(0.1)) {
      return void await this.#ask(on, id, event);
    }
    const options = { id: `${event.serial}/%` };
    const first = this.#ask(on, id, event, options);
    // Before the first has arrived, the repetition could overtake earlier events of its sender.
    for (
      let n = 0;
      n < 200 && !this.#referee.processed.has(event.serial);
      n++
    ) {
      await world.sleep(50);
    }
    await world.sleep(world.pick([0, 100, 1_000]));
    const again = await this.#ask(world.pick(this.#up()), id, event, options);
    world.count("repetitions");
    if (shown(again) !== shown(await first)) {
      world.fault("once", `${id} answers a repetition differently`);
    }
  }

  async #ask(
    on: Member,
    id: string,
    event: any,
    options?: object,
    isExpected: (error: any) => boolean = () => false,
  ): Promise<Progress | undefined> {
    const world = this.#world, at = world.now, { serial, slowMs = 0 } = event;
    world.count("asks");
    try {
      const asked = handleOf(on, id).ask(event, options);
      const answer: Progress = await this.track(on, `ask ${serial}`, asked);
      const seen = this.#referee.processed.get(serial);
      // A dead node processes events that the referee doesn't see.
      if (shown(seen) !== shown(answer) && !world.counts.deaths) {
        world.fault(
          "ask",
          `${id} answers ${shown(answer)}, but did ${shown(seen)}`,
        );
      }
      const waitedMs = world.now - at - slowMs;
      const mayWait = at <= START_MS || id.startsWith("job/");
      if (world.kind === "busy" && !mayWait && waitedMs > 2_000) {
        world.fault("stall", `${id} lets a call wait for ${waitedMs} ms`);
      }
      return answer;
    } catch (error: any) {
      if (on.state === "dead" || isExpected(error)) return;
      world.count("asks failed in trouble");
      if (at > world.troubleUntil || !troubles.includes(error.code)) {
        const text =
          `${on.id} asked ${id} at ${at}: ${error.code} ${error.message}`;
        world.fault("ask", text);
      }
    }
  }

  async #callJob(on: Member): Promise<void> {
    const world = this.#world, id = `job/${world.below(3 + world.now / 1_500)}`;
    const key = this.#referee.keyOf(id);
    // The budget lets a key crash three times without a pause.
    const crashes = key.crashes < 2 && world.chance(0.15);
    const event = { type: crashes ? "crash" : "ask", ...this.#stamp(on) };
    const { finished } = key;
    const isExpected = ({ code, message }: any) =>
      code === "exit" &&
      (/finished before/.test(message) ||
        crashes && /as ordered/.test(message));
    const answer = await this.#ask(on, id, event, undefined, isExpected);
    if (answer && crashes) world.fault("crash", `${id} survives its crash`);
    if (answer && finished !== undefined && world.isSafe) {
      world.fault("final", `${id} answers after its end`);
    }
  }
}
