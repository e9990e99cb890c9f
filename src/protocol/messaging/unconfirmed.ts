/**
 * The events that this node has sent to named actors and groups on other nodes, until those nodes confirm them.
 *
 * All connections share one series of numbers, so a late confirmation from an earlier connection confirms nothing new.
 *
 * @module
 */
import type { Backlog } from "./backlog.ts";
import type { Target } from "./messaging_host.ts";
import type { AnyMember } from "./waiting.ts";

/** Equal events with consecutive numbers. A record for each event would slow down bursts. */
interface Run {
  first: number;
  last: number;
  readonly node: string;
  readonly to: Target | string;
  readonly type: string;
  /** The number of recipients of each event, which is higher than 1 only for a broadcast. */
  readonly copies: number;
  /** Their recipient in the backlog, if they have had to wait for the connection. */
  readonly waitsFor: string | undefined;
  readonly all: NodeRuns;
}

/** The unconfirmed events for one node. */
interface NodeRuns {
  /** Oldest first. */
  readonly runs: Run[];
  count: number;
}

/** From so many unconfirmed events for a node on, `send` returns false. All later messages for that node wait behind them. */
const BEHIND_MIN = 8_000;

export class Unconfirmed {
  readonly #backlog: Backlog;
  /** None is empty. */
  readonly #byNode = new Map<string, NodeRuns>();
  /** The run of the latest event, until that is confirmed. */
  #run: Run | undefined;
  #last = 0;

  constructor(backlog: Backlog) {
    this.#backlog = backlog;
  }

  /** The number of the latest event. */
  get last(): number {
    return this.#last;
  }

  /** Whether any event up to this number is unconfirmed. */
  has(upTo: number): boolean {
    return this.#byNode.values().some(({ runs }) => runs[0]!.first <= upTo);
  }

  /** Whether the senders of events for this node should pause. */
  isBehind(node: string): boolean {
    const run = this.#run;
    const all = run?.node === node ? run.all : this.#byNode.get(node);
    return all !== undefined && all.count >= BEHIND_MIN;
  }

  /** Returns the number for the event's message, which is 0 if it follows that of the previous event for the node. */
  add(
    node: string,
    to: Run["to"],
    type: string,
    copies: number,
    waitsFor: string | undefined,
  ): number {
    const n = ++this.#last, run = this.#run;
    if (
      run?.node === node && run.type === type && run.copies === copies &&
      run.waitsFor === waitsFor && isSame(run.to, to)
    ) {
      run.last = n;
      run.all.count++;
      return 0;
    }
    let all = this.#byNode.get(node);
    if (!all) this.#byNode.set(node, all = { runs: [], count: 0 });
    this.#run = { first: n, last: n, node, to, type, copies, waitsFor, all };
    all.runs.push(this.#run);
    all.count++;
    return n;
  }

  /** Forgets the events for a node, up to this number. */
  confirm(node: string, upTo: number): void {
    const runs = this.#byNode.get(node)?.runs ?? [];
    let done = 0;
    for (const run of runs) {
      const count = Math.min(run.last, upTo) - run.first + 1;
      if (!(count > 0)) break;
      if (run.waitsFor !== undefined) {
        this.#backlog.remove(run.waitsFor, "event", count);
      }
      run.first += count;
      run.all.count -= count;
      if (run.first <= run.last) break;
      if (run === this.#run) this.#run = undefined;
      done++;
    }
    if (done === runs.length) this.#byNode.delete(node);
    else runs.splice(0, done);
  }

  /** Forgets all events for a node. Calls `report` for each of their recipients. */
  drop(node: string, report: (to: Run["to"], type: string) => void): void {
    const runs = this.#byNode.get(node)?.runs.map((run) => ({ ...run })) ?? [];
    this.confirm(node, Infinity);
    for (const { first, last, to, type, copies } of runs) {
      for (let left = (last - first + 1) * copies; left > 0; left--) {
        report(to, type);
      }
    }
  }
}

/** Each job has a target of its own. */
function isSame(one: Run["to"], other: Run["to"]): boolean {
  if (one === other) return true;
  const { group } = one as Partial<AnyMember>;
  return group !== undefined && group === (other as Partial<AnyMember>).group;
}
