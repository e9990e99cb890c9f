/**
 * Reads and writes the journal of a function, which is a log of its actor.
 *
 * @module
 */
import { killSignalOf } from "../../ports/killable.ts";
import type { Clock } from "../../ports/world.ts";
import type { Run } from "../../statecharts/run.ts";
import { STEPS_PREFIX } from "../format/logs.ts";
import type { ActorLogs } from "../logs/actor_logs.ts";
import type { Pipe } from "../logs/pipe.ts";
import {
  type AboutFailure,
  type AboutResult,
  type Entry,
  type Kind,
  StepRecord,
} from "./record.ts";

/** Each write resolves only once the store has acknowledged it. */
export class Journal {
  /** Has the entries that are being written too. It keeps only the values of earlier runs. */
  readonly record: StepRecord = new StepRecord();
  readonly #pipe: Pipe | undefined;

  /** Without a pipe, as outside durable actors, it stores nothing. */
  constructor(pipe?: Pipe) {
    this.#pipe = pipe;
  }

  /** Reads what earlier runs have stored, if there were any. Waits while the store fails, until the run has `ended`. */
  static async open(
    logs: ActorLogs,
    { effectId, isFirst }: Pick<Run, "effectId" | "isFirst">,
    ended: AbortSignal,
  ): Promise<Journal> {
    const name = STEPS_PREFIX + effectId;
    const entries = isFirst ? [] : await logs.reader<Entry>(name)
      .read({ timeoutMs: Infinity, signal: ended });
    // Reads of logs outlast the kill of a simulated node, which must not go on to run steps.
    const killed = killSignalOf(logs.services.clock as Clock);
    if (killed?.aborted) await new Promise(() => {});
    const journal = new Journal(logs.continuePipe(name, ended));
    for (const { value } of entries) journal.record.add(value);
    return journal;
  }

  get isStored(): boolean {
    return this.#pipe !== undefined;
  }

  /**
   * A journal also reads as empty once a deletion has removed it, and its finished steps would run again. Then the store
   * takes no write, so this waits until the run is stopped.
   */
  async confirm(): Promise<void> {
    if (this.record.length === 0) await this.#pipe?.write();
  }

  /** Resolves to the place of the outcome. `text` is its value, written by `encodeValue`. */
  async store(
    name: string,
    kind: Kind,
    text: string,
    about: AboutFailure | AboutResult | undefined,
  ): Promise<number> {
    const at = this.record.add(
      about ? [name, kind, undefined, about] : [name, kind, undefined],
    );
    const more = about ? `,${JSON.stringify(about)}` : "";
    await this.#pipe?.write(
      `[${JSON.stringify(name)},"${kind}",${text}${more}]`,
    );
    return at;
  }

  /** Stores entries that are no outcomes, together. */
  async write(entries: readonly Entry[]): Promise<void> {
    // A pipe sends its first entry alone, unless an empty batch comes first.
    if (entries.length > 1) void this.#pipe?.write();
    for (const entry of entries) {
      this.record.add(entry);
      void this.#pipe?.write(JSON.stringify(entry));
    }
    await this.#pipe?.flush();
  }
}
