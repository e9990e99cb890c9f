/**
 * Compares a viewer's view with the one that it got last. Viewers for whom `view` returns the same share that work.
 *
 * @module
 */
import type { Observation } from "../processes/typed/observation.ts";
import { diff, type DiffOptions, isSame } from "../wire/patch.ts";
import { jsonOf, sealed } from "./json.ts";

type Fields = Readonly<Record<string, unknown>>;

export interface Change {
  /** As a page would parse it. The program never gets this object, so it never changes. */
  readonly view: object;
  readonly before: object | undefined;
  /** Undefined without `before`, and if both are the same. */
  readonly patch: string | undefined;
}

/** What the viewers of one state share. */
interface Shared extends DiffOptions {
  /** The change of the viewer that got the state last. */
  latest: Change | undefined;
}

/** `shown` is the result of `Access.shown` for this viewer and this state. */
export function changeTo(
  seen: Observation,
  shown: object,
  before: object | undefined,
): Change {
  const shared =
    (seen.memo ??= { sealed, known: new Map(), latest: undefined }) as Shared;
  const other = shared.latest;
  const isShared = other && isViewOf(other.view as Fields, shown as Fields);
  if (isShared && other.before === before) return other;
  const view = isShared ? other.view : jsonOf(shown) as object;
  const patch = before && diff(before, view, shared);
  return shared.latest = { view, before, patch };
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
