/**
 * Keeps the number of series from growing with the names of a program's actors.
 *
 * @module
 */

/** Most series of a counter or a gauge that are named after the program's actors. */
export const namedMax = 32;

/** The same for a histogram, whose series have 18 lines each. */
export const namedHistogramsMax = 16;

/** The label of all further actors. */
const otherActors = "actors/*";

/** Admits the first few series that are named after the program's actors, and all of Rookery's own. */
export class ActorLabels {
  readonly #admitted = new Set<string>();
  readonly #max: number;

  constructor(max: number = namedMax) {
    this.#max = max;
  }

  /** Returns these labels, or those that the further actors share. */
  of(path: string, ...more: readonly string[]): readonly string[] {
    const labels = [path, ...more];
    if (!isProgram(path)) return labels;
    const key = labels.join("\0");
    if (this.#admitted.size < this.#max) this.#admitted.add(key);
    if (this.#admitted.has(key)) return labels;
    return [otherActors, ...more.map(() => "other")];
  }
}

export function isProgram(path: string): boolean {
  return path.startsWith("actors/");
}
