/**
 * Lets a simulated node skip the rounds in which it would find nothing, so that an idle month passes at once. A real node
 * can't do that: nothing tells it when its computer has slept, or when the date was set.
 *
 * @module
 */
import type { Clock } from "../ports/world.ts";
import type { HostedType } from "./actor/hosted_type.ts";
import { canForget, forgettable } from "./store/forgetting.ts";
import type { StoreAccess } from "./store/store_access.ts";

const LULL_MS_MAX = 24 * 3_600_000;

/** Time with the usual rounds before and after anything happens, in ms. */
const MARGIN_MS = 60_000;

interface LullParts {
  readonly clock: Clock;
  readonly access: StoreAccess;
  readonly types: ReadonlyMap<string, HostedType>;
  /** Starts a round of each duty. */
  wake(): void;
}

export class Lull {
  readonly #parts: LullParts;
  #untilMs = 0;
  #activeAtMs: number;

  constructor(parts: LullParts) {
    this.#parts = parts;
    this.#activeAtMs = parts.clock.nowMs();
  }

  /** Not positive outside a lull. */
  get leftMs(): number {
    return this.#untilMs - this.#parts.clock.nowMs();
  }

  /** Something has happened. */
  end(): void {
    const wasOn = this.leftMs > 0;
    this.#untilMs = 0;
    this.#activeAtMs = this.#parts.clock.nowMs();
    if (wasOn) this.#parts.wake();
  }

  /** Begins a lull if nothing is due for a while. The node must have the store to itself. */
  async begin(): Promise<void> {
    const { clock } = this.#parts;
    const nowMs = clock.nowMs(), wallMs = clock.wallMs();
    const isCalm = (): boolean => this.#activeAtMs + MARGIN_MS <= nowMs;
    for (let ms = LULL_MS_MAX; ms >= MARGIN_MS && isCalm(); ms /= 2) {
      if (await this.#hasDue(wallMs + ms + MARGIN_MS)) continue;
      if (isCalm()) this.#untilMs = nowMs + ms;
      return;
    }
  }

  async #hasDue(untilMs: number): Promise<boolean> {
    const { access: { store }, types } = this.#parts;
    for (const [type, options] of types) {
      for (const rows of forgettable(type, options, untilMs)) {
        if (
          canForget(store) &&
          (await store.findDeleted({ ...rows, limit: 1 })).length > 0
        ) return true;
      }
      const { deleteDoneAfterMs = Infinity } = options;
      const beforeMs = untilMs - deleteDoneAfterMs;
      if (beforeMs > 0 && (await store.done(type, beforeMs, 1)).length > 0) {
        return true;
      }
    }
    const due = await store.findFree({
      types: [...types.keys()],
      untilMs,
      limit: 1,
    });
    return due.length > 0;
  }
}
