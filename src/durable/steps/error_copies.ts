/**
 * Rule 4: a replay takes the same way or stops. A later run gets a copy of an error, which may lack a class or a field. If
 * the function reads what the copy lacks, and then omits a step that it has called before, it has strayed. That parks the
 * actor, until the function calls the step again, or an operator accepts the new way.
 *
 * @module
 */
import { GapWatch } from "./gaps.ts";
import type { Call, Outcome, StepRecord } from "./record.ts";

export type Names = Pick<ReadonlySet<string>, "has">;

/** The function has read something that the copy of this step's error lacks. */
interface Reading {
  readonly name: string;
  /** The place of the failure in the journal. */
  readonly at: number;
  /** Such as `response.status`. Empty if it isn't known. */
  readonly path: string;
}

export interface Stray {
  /** The step whose error has most likely led the function astray. */
  readonly step: string;
  readonly error: Error;
}

/** Follows one run. */
export class StrayWatch {
  readonly #record: StepRecord;
  readonly #called: Names;
  readonly #gaps = new GapWatch();
  /** The calls of earlier runs that this one must repeat, the earliest first. Those at the end are removed once it has. */
  readonly #calls: Call[];
  /** The first reading of each copy, by the name of its step. */
  readonly #readings = new Map<string, Reading>();
  /** The place of the earliest copy that was read, and the calls after it. The next one is last. */
  #suspect: { readonly at: number; readonly calls: Call[] } | undefined;

  constructor(record: StepRecord, called: Names) {
    this.#record = record;
    this.#called = called;
    this.#calls = [...record.calls.values()].filter(({ isLoose }) => !isLoose)
      .sort((a, b) => a.before - b.before);
  }

  /** The next call that the function owes, because it has read what a copy lacks. */
  get missing(): Call | undefined {
    return this.#suspect && firstMissing(this.#suspect.calls, this.#called);
  }

  /** The function is about to get an outcome that an earlier run has stored. */
  replayed({ name, value, about, at }: Outcome): void {
    if (!about?.isLossy || at <= this.#record.accepted) return;
    const latest = firstMissing(this.#calls, this.#called);
    if (!latest || latest.before <= at) return;
    this.#gaps.add(value, about.gaps, (path) => this.#read({ name, at, path }));
  }

  /** The function has called a step. Once it has repeated all earlier calls, it can't stray any more. */
  afterCall(): void {
    if (!firstMissing(this.#calls, this.#called)) this.close();
  }

  close(): void {
    this.#gaps.close();
  }

  /** Says how the run has strayed, if a call is `missing`. `held` are the steps that it wants to start. */
  strayOf(held: readonly string[], placeOf: (step: string) => string): Stray {
    const missing = this.missing!;
    const { name, path } = this.#readings.values()
      .filter(({ at }) => at < missing.before)
      .reduce((a, b) => a.at > b.at ? a : b);
    const instead = held.findLast((name) => !this.#record.calls.has(name));
    const now = instead === undefined
      ? "doesn't"
      : `calls ${JSON.stringify(instead)}`;
    const error = new Error(
      `${placeOf(name)} has failed, and the stored copy of its error ` +
        `lacks ${gapText(path)}. With it, the function takes another way: ` +
        `it called ${JSON.stringify(missing.name)}, and now ${now}. ` +
        "Make it test what the copy has, such as the message, and call retry(). " +
        `Or accept the new way: retry({ accept: ${JSON.stringify(name)} })`,
    );
    return { step: name, error };
  }

  #read(reading: Reading): void {
    const { name, at } = reading;
    if (this.#readings.has(name)) return;
    this.#readings.set(name, reading);
    if (this.#suspect && this.#suspect.at < at) return;
    const calls = this.#calls.filter(({ before }) => before > at);
    this.#suspect = { at, calls: calls.reverse() };
  }
}

/** Removes the calls that were made from the end of `calls`, and returns the one that is last then. */
export function firstMissing(calls: Call[], called: Names): Call | undefined {
  while (calls.length > 0 && called.has(calls.at(-1)!.name)) calls.pop();
  return calls.at(-1);
}

function gapText(path: string): string {
  if (path === "") return "something";
  return path === "constructor" ? "the class" : JSON.stringify(path);
}
