/**
 * Compares the record of a log's run with the state of its actor.
 *
 * The record lacks two things: that the actor is parked or has failed, and what a replica without `pipedBy` has done to the run. Only
 * the state shows them, so it is read once for each `seq` that followers meet.
 *
 * @module
 */
import type { DurableStore } from "../../ports/store.ts";
import { hasFailed, isParked } from "../format/codes.ts";
import type { LogPage, LogQuery } from "../format/logs.ts";
import { parseRecord } from "../format/record.ts";
import { childrenIn, hasEnded } from "../../statecharts/stored_machine.ts";

/** Actors whose latest state is remembered. */
const REMEMBERED_MAX = 10_000;

/** What one state of an actor says. */
interface Seen {
  readonly seq: number;
  /** By the name of the log. */
  readonly runs: ReadonlyMap<string, SeenRun>;
}

interface SeenRun {
  readonly id: string;
  readonly problem: "parked" | "failed" | "unrecorded" | undefined;
}

export class RunCheck {
  readonly #load: DurableStore["load"];
  /** By the id of the actor: the `seq` for which its state was read, and that state, which may be newer. */
  readonly #seen = new Map<string, readonly [number, Promise<Seen>]>();

  constructor(load: DurableStore["load"]) {
    this.#load = load;
  }

  /** Returns the page with what the state adds to its run; undefined if the page is too old for that. */
  async checked(
    { id, name, run: followed }: LogQuery,
    page: LogPage,
  ): Promise<LogPage | undefined> {
    const { run } = page;
    if (!run || run.id !== (followed ?? run.id)) return page;
    // For a new follower, a run that has succeeded must also be the latest.
    if (run.outcome && (followed || run.outcome !== "done")) return page;
    const { seq, runs } = await this.#state(id, run.seq), seen = runs.get(name);
    if (seen?.id !== run.id && seq !== run.seq) {
      this.forget(id);
      return run.outcome && page;
    }
    const problem = seen?.id === run.id ? seen.problem : "unrecorded";
    return problem ? { ...page, run: { ...run, outcome: problem } } : page;
  }

  forget(id: string): void {
    this.#seen.delete(id);
  }

  forgetAll(): void {
    this.#seen.clear();
  }

  #state(id: string, seq: number): Promise<Seen> {
    const [known, seen] = this.#seen.get(id) ?? [];
    if (known === seq) return seen!;
    const reading = this.#read(id);
    if (this.#seen.size >= REMEMBERED_MAX) this.forgetAll();
    this.#seen.set(id, [seq, reading]);
    // The caller gets the error.
    reading.catch(() => this.forget(id));
    return reading;
  }

  async #read(id: string): Promise<Seen> {
    const row = await this.#load(id), runs = new Map<string, SeenRun>();
    const { machine, bookkeeping } = row ? parseRecord(row.state) : {};
    if (!machine) return { seq: row?.seq ?? 0, runs };
    const live = [...childrenIn(machine.snapshot)].map(([, child]) => child)
      .filter((child) => !hasEnded(child));
    for (const run of bookkeeping!.runs ?? []) {
      const isUnrecorded =
        !run.hasEnded && !live.some(({ effectId }) => effectId === run.id) ||
        live.some(({ src, number }) =>
          src === run.work && number! > run.number
        );
      const problem = isUnrecorded
        ? "unrecorded"
        : !run.hasEnded && isParked(bookkeeping!.failures)
        ? "parked"
        : hasFailed(bookkeeping!.failures)
        ? "failed"
        : undefined;
      runs.set(run.log, { id: run.id, problem });
    }
    return { seq: row!.seq, runs };
  }
}
