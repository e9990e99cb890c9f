/**
 * Late in a stop, calls to keys and to the store fail at once, while named actors still run. A machine that retries without
 * a delay would then loop in microtasks, and the stop would wait for ever for its timers and I/O. So these calls pause
 * before they fail.
 *
 * @module
 */

/** So many failures don't pause, so that a machine which handles one still gets to do that before it is stopped. */
const UNPAUSED_MAX = 20;

const PAUSE_MS = 10;

interface LateCallsParts {
  /** Whether calls fail at once although actors still run. */
  isLate(): boolean;
  /** Resolves after that time, or when the node has stopped. */
  pause(ms: number): Promise<void>;
}

type Stream<Item> = AsyncGenerator<Item, void, void>;

export class LateCalls {
  readonly #parts: LateCallsParts;
  #failures = 0;

  constructor(parts: LateCallsParts) {
    this.#parts = parts;
  }

  pace<Result>(call: Promise<Result>): Promise<Result> {
    return this.#parts.isLate()
      ? call.catch((error) => this.#fail(error))
      : call;
  }

  paceStream<Item>(stream: Stream<Item>): Stream<Item> {
    return this.#parts.isLate() ? this.#follow(stream) : stream;
  }

  async *#follow<Item>(stream: Stream<Item>): Stream<Item> {
    try {
      yield* stream;
    } catch (error) {
      await this.#fail(error);
    }
  }

  async #fail(error: unknown): Promise<never> {
    if (++this.#failures > UNPAUSED_MAX) await this.#parts.pause(PAUSE_MS);
    throw error;
  }
}
