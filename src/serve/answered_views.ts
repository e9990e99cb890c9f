/**
 * Leaves out of the answer to an `ask` what its client has of the view.
 *
 * Hashes describe the view from when the ask was sent. Against that, each answer in a backlog would repeat the changes of
 * all before it, and a slow link would never catch up. So further answers to one request are patches of the one before.
 *
 * @module
 */
import type { Result } from "../protocol/served.ts";
import { type Have, piecesOf } from "../wire/chunks.ts";
import { diff } from "../wire/patch.ts";
import { jsonOf, jsonText } from "./json.ts";

/** So many requests of one socket keep their latest view. The others start from hashes again. */
const VIEWS_MAX = 8;

/** For each socket or HTTP request, the views by their request, oldest first. */
const latest = new WeakMap<object, Map<object, unknown>>();

export function shortened(result: Result, have: Have | undefined): Result {
  if (!have || !result.snapshot) return result;
  const pieces = piecesOf(jsonText(result.snapshot), have);
  return pieces.sum === undefined
    ? result
    : { version: result.version!, ...pieces };
}

/** The views in the answers to one request to `events`. */
export class AnsweredViews {
  readonly #owner: object;

  constructor(socket: object | undefined) {
    this.#owner = socket ?? this;
  }

  /** Call it in the order in which the answers leave. Only a client that sends hashes understands patches here. */
  textOf(result: Result, have: Have | undefined): string {
    if (!result.snapshot) return jsonText(result);
    const before = latest.get(this.#owner)?.get(this);
    this.forget();
    if (!have) return jsonText(result);
    const view = jsonOf(result.snapshot),
      views = latest.get(this.#owner) ?? new Map();
    const text = before
      ? `{"version":${JSON.stringify(result.version)},"patch":${
        diff(before, view, { splicesStrings: true }) ?? "{}"
      }}`
      : jsonText(shortened(result, have));
    latest.set(this.#owner, views.set(this, view));
    if (views.size > VIEWS_MAX) views.delete(views.keys().next().value);
    return text;
  }

  forget(): void {
    latest.get(this.#owner)?.delete(this);
  }
}
