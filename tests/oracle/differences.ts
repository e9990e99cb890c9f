/**
 * The differences in timing and cleanup that docs/guides/durable.md allows, applied to a plain actor. The oracle
 * compares a run up to the first step in which they matter.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any -- it changes what XState's types hide
import type { VirtualClock } from "rookery/sim";
import { Outside } from "./machines.ts";

export class AllowedDifferences extends Outside {
  readonly #clock: VirtualClock;
  readonly #refs: any[] = [];

  constructor(clock: VirtualClock) {
    super();
    this.#clock = clock;
  }

  /** Events from actions and work arrive after the step, unless the work was stopped. */
  override send(send: () => void, work?: any): void {
    this.#clock.setTimeout(() => (!work || isRunning(work)) && send(), 0);
  }

  /** So do their errors. */
  override throw(self: any, error: Error): void {
    this.send(() => {
      self._snapshot = { ...self._snapshot, status: "error", error };
      self._error(error);
    }, self);
  }

  /** Call it with each new actor. */
  watch(ref: any): void {
    this.#refs.push(ref);
    if (ref._parent) return;
    const { system } = ref, clock = this.#clock;
    const relay = system._relay;
    let depth = 0;
    const step = (run: () => void): void => {
      depth++;
      run();
      if (depth === 1) this.#stopOrphans();
      if (depth === 1 && this.#refs.some(hasHiddenState)) {
        this.lines.push("a state that is not in the value may be gone");
      }
      depth--;
    };
    system._relay = (...given: unknown[]): void => step(() => relay(...given));
    const start = ref.start.bind(ref);
    ref.start = (): void => step(start);
    const set = system._set;
    system._set = (id: string, child: unknown): void => {
      const holder = system.get(id);
      if (holder !== child && isOrphan(holder)) {
        this.lines.push("the systemId of an orphan may be free already");
      }
      set(id, child);
    };
    // Of several timers with one id, the last can always be cancelled, and all end with their actor.
    const timers: { source: unknown; id: string; timer: object }[] = [];
    Object.assign(system.scheduler, {
      schedule(
        source: any,
        target: any,
        event: any,
        ms: number,
        id: string,
      ): void {
        const timer = clock.setTimeout(
          () => isRunning(source) && system._relay(source, target, event),
          ms,
        );
        timers.push({ source, id, timer });
      },
      cancel(source: unknown, id: string): void {
        clock.clearTimeout(
          timers.findLast((set) => set.source === source && set.id === id)
            ?.timer,
        );
      },
    });
  }

  /** No child outlives its parent. */
  #stopOrphans(): void {
    for (const ref of this.#refs) {
      if (!ref._parent || isRunning(ref._parent)) continue;
      ref.system._unregister(ref);
      ref._stop();
    }
  }
}

export function isRunning(ref: any): boolean {
  return ref._processingStatus === 1;
}

/** Whether XState has left a state active beside an atomic sibling, which alone is in the value. */
function hasHiddenState(ref: any): boolean {
  const { _nodes: nodes, value } = ref._snapshot ?? {};
  return isRunning(ref) && nodes !== undefined &&
    nodes.some(({ path }: any) =>
      path.length > 0 &&
      path.reduce(
        (inner: any, key: string) => inner === key ? {} : inner?.[key],
        value,
      ) === undefined
    );
}

function isOrphan(ref: any): boolean {
  return ref !== undefined &&
    (ref._processingStatus === 2 || ref._snapshot?.status === "error" ||
      isOrphan(ref._parent));
}
