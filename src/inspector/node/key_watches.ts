/**
 * Records the events of the keys that viewers look at. Each key is a system of its own, outside of the node's tree, and
 * viewers poll it, since it may move to another node at any time.
 *
 * @module
 */
import { type AnyRef, onInspection, pathOf } from "../../otp/mod.ts";
import type { Clock } from "../../ports/world.ts";
import type { Step } from "../watch/frame.ts";
import { StepRecorder } from "../watch/steps.ts";

/** How long a key is recorded after the latest request for it, in ms. */
export const watchMs = 10_000;

/** Keys recorded at once: one for each viewer of an HTTP server. Beyond that, the one that was asked for longest ago goes. */
export const watchesMax = 64;

interface KeyWatch {
  /** Tells it from the watches of the same key at other times and on other nodes. */
  readonly name: string;
  readonly steps: StepRecorder;
  readonly stop: () => void;
  timer?: unknown;
}

export class KeyWatches {
  readonly #watches = new Map<AnyRef, KeyWatch>();
  readonly #clock: Clock;
  readonly #newName: () => string;

  constructor(clock: Clock, newName: () => string) {
    this.#clock = clock;
    this.#newName = newName;
  }

  /** The steps since the call that returned this cursor. The first call starts to record them. */
  stepsAfter(
    ref: AnyRef,
    cursor: string | undefined,
  ): { readonly steps: readonly Step[]; readonly cursor: string } {
    const watch = this.#watches.get(ref) ?? this.#begin(ref);
    this.#watches.delete(ref);
    this.#watches.set(ref, watch);
    this.#clock.clearTimeout(watch.timer);
    watch.timer = this.#clock.setTimeout(() => this.#end(ref), watchMs);
    const [name, seen] = cursor?.split(" ") ?? [];
    watch.steps.flush();
    const { text, count } = watch.steps.after(
      pathOf(ref),
      name === watch.name ? Number(seen) || 0 : 0,
    );
    return { steps: JSON.parse(`[${text}]`), cursor: `${watch.name} ${count}` };
  }

  close(): void {
    for (const ref of this.#watches.keys()) this.#end(ref);
  }

  #begin(ref: AnyRef): KeyWatch {
    const [oldest] = this.#watches.keys();
    if (this.#watches.size >= watchesMax) this.#end(oldest!);
    const steps = new StepRecorder(() => this.#clock.wallMs());
    steps.select(new Set([pathOf(ref)]));
    steps.add(ref, pathOf(ref));
    const stop = onInspection(ref, (event) => {
      try {
        steps.note(event);
      } catch {
        // An error thrown here would reach the sender of the event.
      }
    });
    return { name: this.#newName(), steps, stop };
  }

  #end(ref: AnyRef): void {
    const { stop, timer } = this.#watches.get(ref)!;
    this.#watches.delete(ref);
    this.#clock.clearTimeout(timer);
    stop();
  }
}
