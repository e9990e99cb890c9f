/**
 * The actors of a watched system, and which of their rows have changed.
 *
 * @module
 */
import {
  type AnyRef,
  type AnyState,
  familyOf,
  inFamilyOrder,
  isRunning,
  parentOf,
  sessionIdOf,
} from "../../otp/mod.ts";
import type { Charts } from "../chart/charts.ts";
import { type RowTrouble, WatchedActor } from "./watched_actor.ts";

export interface ActorTableParts {
  readonly root: AnyRef;
  readonly charts: Charts;
  /** Restarts and last crash of the actor at a path. */
  readonly troubleOf: (path: string) => RowTrouble;
  /** Called for each actor that is added. */
  readonly added?: (actor: WatchedActor) => void;
}

/** The differences since the last flush. */
export interface ActorChanges {
  /** Ids of actors with new or changed rows, parents before their children. */
  readonly changed: readonly string[];
  /** Ids of removed actors. */
  readonly gone: readonly string[];
}

/** Actors added at a time. This takes a few ms, so a system of thousands doesn't block the event loop. */
const sliceActors = 250;

export class ActorTable {
  readonly #parts: ActorTableParts;
  readonly #actors = new Map<string, WatchedActor>();
  /** Actors that ended but that their parents still reference. */
  readonly #ended = new Set<WatchedActor>();
  /** Existing actors still to be added, with their descendants. */
  readonly #unseen: AnyRef[];
  #dirty: WatchedActor[] = [];

  /** Starts empty; `discover` adds the existing actors. */
  constructor(parts: ActorTableParts) {
    this.#parts = parts;
    this.#unseen = [parts.root];
  }

  get size(): number {
    return this.#actors.size;
  }

  /** Whether all existing actors were added. */
  get isComplete(): boolean {
    return this.#unseen.length === 0;
  }

  get(id: string): WatchedActor | undefined {
    return this.#actors.get(id);
  }

  /** The rows of these actors as JSON. */
  *texts(ids: Iterable<string>): Generator<string, void, void> {
    for (const id of ids) {
      const text = this.#actors.get(id)?.text;
      if (text) yield text;
    }
  }

  /** All rows as JSON, parents before their children. Siblings are in the order of their supervisor, or as they were started. */
  *allTexts(): Generator<string, void, void> {
    const families = Map.groupBy(
      this.#actors.values(),
      ({ parent = "" }) => this.#actors.has(parent) ? parent : undefined,
    );
    const waiting = (families.get(undefined) ?? []).toReversed();
    while (waiting.length > 0) {
      const { ref, id, text } = waiting.pop()!;
      if (text) yield text;
      const family = families.get(id) ?? [];
      const idOf = ({ ref }: WatchedActor) => ref.id;
      waiting.push(...inFamilyOrder(ref, family, idOf).toReversed());
    }
  }

  /** Adds some more of the existing actors. Returns whether that was all. */
  discover(): boolean {
    for (let slice = 0; slice < sliceActors; slice++) {
      const ref = this.#unseen.pop();
      if (!ref) break;
      this.#see(ref);
    }
    return this.isComplete;
  }

  /** Adds an actor after its parent. XState reports children that start in their parent's constructor first. */
  add(ref: AnyRef): WatchedActor {
    const known = this.#actors.get(sessionIdOf(ref));
    if (known) return known;
    const parent = parentOf(ref);
    if (parent) this.add(parent);
    const actor = new WatchedActor(ref, this.#parts.charts);
    this.#actors.set(actor.id, actor);
    this.#parts.added?.(actor);
    this.touch(actor);
    return actor;
  }

  /** Marks a row to be written at the next flush. */
  touch(actor: WatchedActor): void {
    if (actor.isDirty) return;
    actor.isDirty = true;
    this.#dirty.push(actor);
  }

  flush(): ActorChanges {
    const changed = this.writeRows();
    const gone = this.removeEnded();
    return { changed: changed.filter((id) => this.#actors.has(id)), gone };
  }

  /** Writes the marked rows. Returns the ids of those that changed. */
  writeRows(): readonly string[] {
    const dirty = this.#dirty;
    this.#dirty = [];
    const changed: string[] = [];
    for (const actor of dirty) {
      actor.isDirty = false;
      if (this.#write(actor)) changed.push(actor.id);
      if (actor.hasEnded) this.#ended.add(actor);
    }
    return changed;
  }

  #see(ref: AnyRef): void {
    const hasEnded = !isRunning(ref);
    if (hasEnded && !isHeld(ref)) return;
    try {
      const actor = this.add(ref);
      actor.hasEnded = hasEnded;
      // Written now, because the first flush would take too long.
      this.#write(actor);
    } catch {
      // Skip actors whose logic throws when it is read.
    }
    for (const child of familyOf(ref).toReversed()) this.#unseen.push(child);
  }

  #write(actor: WatchedActor): boolean {
    try {
      return actor.write(this.#parts.troubleOf);
    } catch {
      // Snapshots of custom logic can be anything.
      return false;
    }
  }

  /** Returns the ids of the removed actors. */
  removeEnded(): string[] {
    const gone: string[] = [];
    for (const actor of this.#ended) {
      if (isHeld(actor.ref)) continue;
      this.#ended.delete(actor);
      this.#actors.delete(actor.id);
      gone.push(actor.id);
    }
    return gone;
  }
}

/** Whether an ended actor is still visible: as the root, or as a child in its parent's snapshot. */
function isHeld(ref: AnyRef): boolean {
  const parent = parentOf(ref);
  if (!parent) return true;
  // The state of custom logic can be anything.
  const state = parent.getSnapshot() as Partial<AnyState> | null | undefined;
  return state?.status === "active" && state.children?.[ref.id] === ref;
}
