/**
 * Writes entries for one run of work, without a step of its machine. Entries that arrive during a write form the next batch.
 *
 * @module
 */
import {
  mixedLogMessage,
  PAGE_CHARS,
  PAGE_ENTRIES,
  type PipeBatch,
} from "../format/logs.ts";
import { TryAgain } from "../format/message.ts";
import type { LogAccess } from "../store/log_access.ts";
import type { Timers } from "../../ports/in_time.ts";
import { pause } from "./reader.ts";

/** What a pipe needs of its replica. */
export interface PipeServices {
  readonly access: LogAccess;
  readonly clock: Timers;
  /** The store doesn't name this replica as the holder of an actor whose work runs here. */
  doubt(id: string): void;
  storeFailed(id: string, error: unknown): void;
  /** The store has lost entries that it had confirmed. Unless this ends the run, the pipe fails. */
  wentBack(): void;
}

type Target = Omit<PipeBatch, "bodies" | "offset" | "generation">;

interface Batch extends PromiseWithResolvers<void> {
  readonly bodies: string[];
  chars: number;
}

export class Pipe {
  readonly #target: Omit<PipeBatch, "bodies" | "offset">;
  readonly #services: PipeServices;
  readonly #ended: AbortSignal;
  readonly #refused = new AbortController();
  /** The first one is being written. */
  readonly #batches: Batch[] = [];
  #offset = 0;
  /** The last number of the log after the latest batch that the store has confirmed. */
  #after: number | undefined;

  /** `ended` aborts when the run has ended. */
  constructor(target: Target, services: PipeServices, ended: AbortSignal) {
    const { access } = this.#services = services;
    this.#ended = ended;
    this.#target = { ...target, generation: access.nextGeneration() };
    if (ended.aborted) this.#end();
    else ended.addEventListener("abort", this.#end);
  }

  /** Aborts once the pipe takes no more entries, with the reason. */
  get refused(): AbortSignal {
    return this.#refused.signal;
  }

  /** Whether the writer should wait for its latest entry before it adds another one. */
  get isBehind(): boolean {
    return this.#batches.length > 0 && isFull(this.#batches.at(-1)!);
  }

  /**
   * Resolves once the entry and all before it are stored, and need not be awaited. Without an entry, it takes the log over.
   *
   * @throws If the pipe is refused.
   */
  write(body?: string): Promise<void> {
    this.refused.throwIfAborted();
    const batches = this.#batches;
    if (batches.length < 2 || this.isBehind) {
      const batch = { bodies: [], chars: 0, ...Promise.withResolvers<void>() };
      // `refused` has the error too.
      batch.promise.catch(() => {});
      batches.push(batch);
    }
    const batch = batches.at(-1)!;
    if (body !== undefined) batch.bodies.push(body);
    batch.chars += body?.length ?? 0;
    if (batches.length === 1) this.#send().catch((error) => this.close(error));
    return batch.promise;
  }

  /** Resolves once all entries so far are stored. */
  async flush(): Promise<void> {
    this.refused.throwIfAborted();
    await this.#batches.at(-1)?.promise;
  }

  /** Drops the entries that wait, and refuses further ones. */
  close(reason: unknown): void {
    this.#ended.removeEventListener("abort", this.#end);
    this.#refused.abort(reason);
    for (const { reject } of this.#batches.splice(0)) reject(reason);
  }

  readonly #end = (): void => this.close(this.#ended.reason);

  /**
   * The store ignores a repeated batch, so each is sent until it is answered. One that is outdated is repeated too: the run
   * is about to be stopped, and an error before that would reach the machine as a failure of the work.
   */
  async #send(): Promise<void> {
    const { access, clock, doubt, storeFailed, wentBack } = this.#services;
    const { id, name } = this.#target;
    for (let failures = 0; this.#batches.length > 0;) {
      const { bodies, resolve } = this.#batches[0]!;
      const offset = this.#offset, after = this.#after;
      const result = await access
        .write({ ...this.#target, offset, after, bodies })
        .catch((error) => {
          if (!(error instanceof TryAgain)) throw error;
          // One lost connection is not worth a warning.
          if (failures === 1) storeFailed(id, error.cause);
        });
      if (this.refused.aborted) return;
      if (result === "appended") {
        throw new TypeError(mixedLogMessage(name));
      }
      if (result === "replaced") {
        throw new Error(
          `Cannot pipe to the log "${name}" of ${id}: a later run of its work has taken the log over`,
        );
      }
      if (result === "gap") {
        wentBack();
        throw new Error(
          `Cannot write to the log "${name}" of ${id}: the database has gone back in time, and has lost earlier entries`,
        );
      }
      if (typeof result === "object") {
        failures = 0;
        this.#offset += bodies.length;
        this.#after = result.last;
        this.#batches.shift();
        resolve();
      } else {
        if (result === "outdated") doubt(id);
        await pause(clock, ++failures, this.refused);
      }
    }
  }
}

function isFull({ bodies, chars }: Batch): boolean {
  return bodies.length >= PAGE_ENTRIES || chars >= PAGE_CHARS;
}
