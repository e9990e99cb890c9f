/**
 * What the processes agree on about one queue of limited work, and how much its limits still allow.
 *
 * Work counts against both limits from its grant on. Once it has started, its ticket counts for concurrency. Its time for the
 * rate is taken only after that, so a slow start never moves two starts closer together than the rate allows.
 *
 * Until a process removes a grant, its work counts twice for concurrency. So a process also notes its _load_: how much it runs
 * and has been granted. That can only fall until its next write, and so limits the double count without a round of its own.
 *
 * @module
 */
import type { WorkLimits, WorkPolicy } from "../../api/durable_work.ts";
import type { QueueState } from "../../ports/queues.ts";
import { RETRY_KEY } from "../actor/retry_tickets.ts";

/** Most entries for the starts within one rate. Those that are close together count from the last of them. */
const STEPS = 100;

/** How much the time of the store may seem to go back from one process to the next, in ms. */
const SKEW_MS = 2_000;

/** Stands for all keys together. */
const ALL = "";

/** A reserved place is stored as a grant with this key. */
const PLACE = "-";

/** Work that a process may start, or has just started. */
export interface Grant {
  readonly id: string;
  readonly work: string;
  readonly key: string;
  readonly lease: string;
  /** Only as long as the process with this lease hasn't taken it. */
  readonly offeredUntilMs?: number;
  /** Only for the retry of a step, which must start before this time. See `retry_grants.ts`. */
  readonly retryUntilMs?: number;
}

/** Keys take turns, in their order. Those that begin to wait during a lap join the next one, so that each lap ends. */
export interface Lap {
  readonly after: string;
  readonly orderMax: number;
  /** The turns that keys got although their first tickets are newer. See `next_tickets.ts`. */
  readonly late?: number;
}

type Starts = [untilMs: number, count: number][];

export class QueueLedger {
  readonly #state: QueueState;
  readonly #policy: WorkPolicy;
  /** By key. */
  readonly #starts = new Map<string, Starts>();
  /** The `perMs` by which the ends of the starts are computed: for all keys together, and for each. */
  readonly #perMs: (number | undefined)[];
  /** What need not be written. */
  readonly #stored: string | undefined;
  /** The number of reserved places, by lease. */
  readonly places = new Map<string, number>();
  /** The latest load of each process that has grants. */
  readonly #loads: Map<string, number>;
  /** By lease, how many grants are known to count a second time by their tickets. */
  readonly #doubles = new Map<string, number>();
  grants: Grant[] = [];
  lap: Lap;

  constructor(state: QueueState, policy: WorkPolicy) {
    this.#state = state;
    this.#policy = policy;
    const {
      grants = [],
      lap = { after: "", orderMax: 0 },
      starts = [],
      perMs,
      loads = {},
    } = JSON.parse(state.text ?? "{}");
    for (const grant of grants as Grant[]) {
      const { key, lease } = grant;
      if (key !== PLACE) this.grants.push(grant);
      else if (state.leases.includes(lease)) {
        this.places.set(lease, (this.places.get(lease) ?? 0) + 1);
      }
    }
    this.lap = lap;
    this.#loads = new Map(Object.entries(loads));
    this.#perMs = [policy, policy.perKey].map((limits, at) =>
      limits?.rate?.perMs ?? perMs?.[at]
    );
    let isGuessed = false;
    for (const [key, all] of starts as [string, Starts][]) {
      // After a change of the rate, starts count for as long as the new one says.
      const at = Number(key !== ALL), ownMs = this.#perMs[at] ?? Infinity;
      // Earlier releases don't write `perMs`, but it was at least as long as the latest start still counts.
      const leastMs = all.at(-1)![0] - state.nowMs - SKEW_MS;
      const formerMs = perMs?.[at] ?? Math.max(ownMs, leastMs);
      const shiftMs = ownMs === formerMs ? 0 : ownMs - formerMs;
      isGuessed ||= shiftMs !== 0 && !perMs?.[at];
      const recent = all
        .map(([untilMs, count]): Starts[0] => [untilMs + shiftMs, count])
        .filter(([untilMs]) => untilMs > state.nowMs);
      if (recent.length > 0) this.#starts.set(key, recent);
    }
    this.#stored = isGuessed ? undefined : this.text;
  }

  get text(): string {
    const { lap } = this, perMs = this.#perMs;
    const grants = this.grants.concat(
      ...this.places.entries().map(([lease, count]) =>
        Array(count).fill({ id: "", work: "", key: PLACE, lease })
      ),
    );
    const loads = this.#loads.size > 0
      ? Object.fromEntries(this.#loads)
      : undefined;
    return JSON.stringify({
      grants,
      lap,
      starts: [...this.#starts],
      perMs,
      loads,
    });
  }

  get hasPriorities(): boolean {
    return this.#policy.priority !== undefined;
  }

  get isChanged(): boolean {
    return this.text !== this.#stored;
  }

  /** Time until a start no longer counts, in ms. */
  get freeInMs(): number {
    return this.#starts.values().reduce(
      (min, [first]) => Math.min(min, first![0]),
      Infinity,
    ) - this.#state.nowMs;
  }

  /** How much more work may be granted for a key, or for all together. */
  room(key: string = ALL): number {
    if (key.startsWith(RETRY_KEY)) return 0;
    const { concurrency = Infinity } = this.#limitsOf(key);
    const { running } = this.#state;
    const runs = key === ALL
      ? running.values().reduce((sum, count) => sum + count, 0) -
        this.#doubles.values().reduce((sum, count) => sum + count, 0)
      : running.get(key) ?? 0;
    return Math.min(
      concurrency - runs - this.#granted(key),
      this.rateRoom(key),
    );
  }

  /** The same if only rates count. */
  rateRoom(key: string = ALL): number {
    const { rate } = this.#limitsOf(key);
    if (!rate) return Infinity;
    const starts =
      this.#starts.get(key)?.reduce((sum, [, count]) => sum + count, 0) ?? 0;
    return rate.count - starts - this.#granted(key);
  }

  #granted(key: string): number {
    return key === ALL
      ? this.places.values().reduce(
        (sum, count) => sum + count,
        this.grants.length,
      )
      : this.grants.filter((grant) => grant.key === key).length;
  }

  /**
   * The work that runs under a lease, or is granted to it. Offers don't count.
   *
   * @throws {TypeError} If the work has `perNode`, and the store doesn't count it by lease.
   */
  loadOf(lease: string): number {
    const { runningByLease } = this.#state;
    if (!runningByLease && this.#policy.perNode) {
      throw new TypeError(
        "perNode needs a store whose readQueue returns runningByLease",
      );
    }
    const granted = this.grants.filter((grant) =>
      grant.lease === lease && grant.offeredUntilMs === undefined
    );
    return (runningByLease?.get(lease) ?? 0) + granted.length -
      (this.#doubles.get(lease) ?? 0);
  }

  /** Finds the grants that count twice. Call it once, after removing the grants that are used, and before adding any. */
  findDoubles(): void {
    for (const [lease, load] of this.#loads) {
      if (!this.#state.leases.includes(lease)) this.#loads.delete(lease);
      else this.#doubles.set(lease, Math.max(0, this.loadOf(lease) - load));
    }
  }

  /**
   * Notes the load of the process that is about to write the ledger, and returns whether it has. The store counts runs only
   * while work waits, and work in a reserved place starts without a write.
   */
  noteLoad(lease: string): boolean {
    const { hasWaiting, runningByLease } = this.#state;
    const isKnown = hasWaiting && runningByLease !== undefined &&
      !this.places.get(lease) &&
      this.grants.some((grant) => grant.lease === lease);
    if (isKnown) this.#loads.set(lease, this.loadOf(lease));
    else this.#loads.delete(lease);
    return isKnown;
  }

  /** Counts work that has started by now. */
  countStart(ownKey: string): void {
    for (const key of [ALL, ownKey]) {
      const { rate } = this.#limitsOf(key);
      if (!rate) continue;
      // The time is rounded down.
      const untilMs = this.#state.nowMs + 1 + rate.perMs;
      const stepOf = (atMs: number): number =>
        Math.floor(atMs * STEPS / rate.perMs);
      const starts = this.#starts.get(key) ?? [];
      const at = starts.findIndex(([other]) =>
        stepOf(other) === stepOf(untilMs)
      );
      const [otherMs, count] = at < 0 ? [0, 0] : starts.splice(at, 1)[0]!;
      starts.push([Math.max(otherMs, untilMs), count + 1]);
      this.#starts.set(key, starts.sort(([a], [b]) => a - b));
    }
  }

  #limitsOf(key: string): WorkLimits {
    return key === ALL ? this.#policy : this.#policy.perKey ?? {};
  }
}
