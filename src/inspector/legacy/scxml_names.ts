/**
 * Ids and event names for SCXML. A character that isn't allowed becomes `_xHHHH_`, with its UTF-16 code unit, so that
 * different texts have different names.
 *
 * @module
 */

const escapes = /_(?=x[0-9A-F]{4})|[^A-Za-z0-9_.-]/g;

const firstEscapes = /^[0-9.-]/;

const strayDots = /^\.|\.(?=\.|$)/g;

const nothing = "_";

export function scxmlName(text: string): string {
  if (text === "") return nothing;
  if (text === nothing) return escaped(text);
  return wordsOf(text).replace(firstEscapes, escaped);
}

export function scxmlEvent(type: string): string {
  if (type === "*") return type;
  const isMany = type.endsWith(".*");
  return isMany ? `${wordsOf(type.slice(0, -".*".length))}.*` : wordsOf(type);
}

function wordsOf(text: string): string {
  return text.replace(escapes, escaped).replace(strayDots, escaped);
}

function escaped(char: string): string {
  const code = char.charCodeAt(0).toString(16).toUpperCase();
  return `_x${code.padStart(4, "0")}_`;
}

export class ScxmlIds {
  readonly #taken = new Set<string>();

  take(name: string): string {
    let id = name;
    for (let i = 2; this.#taken.has(id); i++) id = `${name}_${i}`;
    this.#taken.add(id);
    return id;
  }
}
