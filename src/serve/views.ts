/**
 * Compares a viewer's view with the one that it got last. Viewers for whom `view` returns the same share that work.
 *
 * @module
 */
import type { Observation } from "../processes/typed/observation.ts";
import { diff, isSame } from "../wire/patch.ts";
import { jsonOf, sealed } from "./json.ts";

type Fields = Readonly<Record<string, unknown>>;

export interface Change {
  /** As a page would parse it. The program never gets this object, so it never changes. */
  readonly view: object;
  readonly before: object | undefined;
  /** Undefined without `before`, and if both are the same. */
  readonly patch: string | undefined;
}

const sharing = { sealed };

/** For each state, the change of the viewer that got it last. */
const latest = new WeakMap<Observation, Change>();

/** `shown` is the result of `Access.shown` for this viewer and this state. */
export function changeTo(
  seen: Observation,
  shown: object,
  before: object | undefined,
): Change {
  const other = latest.get(seen);
  const isShared = other && isViewOf(other.view as Fields, shown as Fields);
  if (isShared && other.before === before) return other;
  const view = isShared ? other.view : jsonOf(shown) as object;
  const change = { view, before, patch: before && diff(before, view, sharing) };
  latest.set(seen, change);
  return change;
}

/** Comparing identities is enough, since a view contains only frozen objects and copies. `possibleEvents` is new for each viewer. */
function isViewOf(view: Fields, shown: Fields): boolean {
  const keys = Object.keys(view), shownKeys = Object.keys(shown);
  return keys.length === shownKeys.length &&
    keys.every((key, at) =>
      key === shownKeys[at] &&
      (view[key] === shown[key] ||
        key === "possibleEvents" && isSame(view[key], shown[key]))
    );
}
