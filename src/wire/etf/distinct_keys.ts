/**
 * Finds equal keys in a map. A JavaScript `Map` compares keys that are objects by identity.
 *
 * @module
 */
import type { TermIds } from "./identity.ts";
import type { Encodable } from "./term.ts";

/** The keys of one map. */
export class DistinctKeys {
  readonly #ids: TermIds;
  readonly #spellings = new Set<string>();

  /** All maps of one term share `ids`, so that keys inside keys are compared once. */
  constructor(ids: TermIds) {
    this.#ids = ids;
  }

  /** Adds a key. Returns false if an equal one exists. */
  add(key: Encodable): boolean {
    const { size } = this.#spellings;
    return this.#spellings.add(this.#ids.spell(key)).size > size;
  }
}
