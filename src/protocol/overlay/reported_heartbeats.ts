/**
 * Decides whether a row in another node's `digestAck` proves that a member was alive, and when.
 *
 * Rows carry no secret, and clocks may differ by hours. So a row counts only if its heartbeat grew since the same
 * reporter's previous row. The member's last sign of life is computed from the *reporter's* clock, which the ack
 * contains, and rounded down: otherwise nodes that repeat each other's rows could keep a dead member alive. Some rows
 * carry another node's clock, since real gossiperl nodes pass on rows unchanged. If such a heartbeat grows, the member
 * counts as alive now, but we don't report it to others. So undated rows disappear with the node that creates them.
 *
 * @module
 */
import { AgeMap } from "../general/age_map.ts";

/** A row about another member, with its reporter. */
export interface HeartbeatReport {
  readonly name: string;
  /** The row's `member_heartbeat`, in seconds of an unknown clock. */
  readonly heartbeat: number;
  /** The name of the node that sent the ack. */
  readonly reporter: string;
  /** The ack's heartbeat, in seconds of the reporter's clock. */
  readonly reporterHeartbeat: number;
  /** Whether the reporter has proved at this address that it knows the secret. */
  readonly isProven: boolean;
  /** When we last heard from the member, in ms. Undefined if it is not a member. */
  readonly lastSeenAtMs?: number | undefined;
}

/** A sign of life that another node received. */
export interface FreshHeartbeat {
  /** In ms of our own clock, and never in the future. */
  readonly atMs: number;
  /** Whether the time is known exactly enough to report it to other nodes. */
  readonly isDated: boolean;
}

interface History {
  /** The latest heartbeat from each reporter, in seconds. */
  readonly rows: AgeMap<number>;
  /** After the member left: until when reports can't add it again, in ms. */
  heldUntilMs: number;
  /** After the member left: when it was last heard from, in ms. */
  lastSeenAtMs: number;
}

/**
 * Reporters remembered for each member. In an overlay of several hundred nodes, fewer report a member that we don't
 * hear from directly.
 */
export const reportersMax = 64;

/** Maximum age by the reporter's clock, in s. A greater age means that the heartbeat uses another clock. */
const datedSecondsMax = 120;

/** Changes in place, since every row of every ack uses it. */
export class ReportedHeartbeats {
  readonly #names: AgeMap<History>;

  /** Remembers reports about `namesMax` members and forgets the least recently reported one first. */
  constructor(namesMax: number) {
    this.#names = new AgeMap(namesMax);
  }

  /** Number of remembered names. */
  get size(): number {
    return this.#names.size;
  }

  /** Records a row. Returns the sign of life that it proves, or undefined if it proves none within `quarantineMs`. */
  judge(
    row: HeartbeatReport,
    nowMs: number,
    quarantineMs: number,
  ): FreshHeartbeat | undefined {
    const history = this.#historyOf(row.name);
    const before = history.rows.get(row.reporter);
    history.rows.set(row.reporter, row.heartbeat);
    if (nowMs < history.heldUntilMs) return undefined;
    const hasGrown = before !== undefined && row.heartbeat > before;
    const isFirst = before === undefined &&
      (row.isProven || isUnknown(history, row));
    if (!hasGrown && !isFirst) return undefined;
    const seconds = row.reporterHeartbeat - row.heartbeat;
    if (seconds < -1 || seconds > datedSecondsMax) {
      return hasGrown ? { atMs: nowMs, isDated: false } : undefined;
    }
    const atMs = nowMs - 1_000 * ageOf(row, seconds);
    const isOld = atMs <= (row.lastSeenAtMs ?? history.lastSeenAtMs) ||
      nowMs - atMs >= quarantineMs;
    return isOld ? undefined : { atMs, isDated: true };
  }

  /**
   * Records that a member left. Reports can't add it again before `heldUntilMs`, and afterwards only with newer
   * heartbeats.
   */
  removed(name: string, lastSeenAtMs: number, heldUntilMs: number): void {
    const history = this.#historyOf(name);
    history.lastSeenAtMs = lastSeenAtMs;
    history.heldUntilMs = heldUntilMs;
  }

  /** Records that a member sent a digest itself again. */
  returned(name: string): void {
    const history = this.#names.get(name);
    if (history) history.heldUntilMs = history.lastSeenAtMs = -Infinity;
  }

  #historyOf(name: string): History {
    const history = this.#names.get(name) ??
      {
        rows: new AgeMap<number>(reportersMax),
        heldUntilMs: -Infinity,
        lastSeenAtMs: -Infinity,
      };
    this.#names.set(name, history);
    return history;
  }
}

/** Whether a row reports a member as alive by the reporter's clock. Then all nodes that received the ack know it. */
export function reportsAlive(
  row: Pick<HeartbeatReport, "heartbeat" | "reporterHeartbeat">,
  quarantineMs: number,
): boolean {
  const ageMs = 1_000 * (row.reporterHeartbeat - row.heartbeat);
  return ageMs >= -1_000 && ageMs < quarantineMs;
}

/** Whether we have no record of this member. Then any reporter may introduce it. */
function isUnknown(
  history: History,
  { lastSeenAtMs }: HeartbeatReport,
): boolean {
  return lastSeenAtMs === undefined && history.lastSeenAtMs === -Infinity;
}

/** A reporter's own row is current. Other rows were rounded down twice. */
function ageOf(row: HeartbeatReport, seconds: number): number {
  return row.name === row.reporter ? 0 : Math.max(0, seconds) + 1;
}
