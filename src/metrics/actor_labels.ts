/**
 * Keeps the number of series from growing with the names of a program's actors.
 *
 * @module
 */

/** Most series of a counter or a gauge for actors with a digit in their name, which is usually an id. */
export const namedMax = 32;

/** The same for a histogram, whose series have 18 lines each. */
export const namedHistogramsMax = 16;

/** Most series for other names. They are usually fixed, so alerts and dashboards refer to them. */
const fixedMax = 128;

/** The label of all further actors. */
const otherActors = "actors/*";

/** Admits the first few series that are named after the program's actors, and all of Rookery's own. */
export class ActorLabels {
  readonly #numbered = new Set<string>();
  readonly #fixed = new Set<string>();
  readonly #max: number;

  constructor(max: number = namedMax) {
    this.#max = max;
  }

  /** Returns these labels, or those that the further actors share. */
  of(path: string, ...more: readonly string[]): readonly string[] {
    const labels = [path, ...more];
    if (!isProgram(path)) return labels;
    const key = labels.join("\0");
    const [admitted, max] = isNumbered(path)
      ? [this.#numbered, this.#max]
      : [this.#fixed, fixedMax];
    if (admitted.size < max) admitted.add(key);
    if (admitted.has(key)) return labels;
    return [otherActors, ...more.map(() => "other")];
  }
}

/** Ignores the index with which XState begins the id of an unnamed invocation. */
function isNumbered(path: string): boolean {
  return /\d/.test(path.replaceAll(/\/\d\./g, ""));
}

export function isProgram(path: string): boolean {
  return path.startsWith("actors/");
}
