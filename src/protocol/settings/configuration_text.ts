/**
 * Parses the text of a settings file or of an argument: JSON with comments and trailing commas. Finds the line and column of each
 * setting.
 *
 * Never throws. Refuses invalid text, duplicate names (parsers disagree on which one counts), integers that
 * parsing would round, and text that is too long or too deeply nested.
 * Messages never quote the text, which may contain a key.
 *
 * @module
 */
import {
  createScanner,
  type Node,
  type ParseError,
  parseTree,
  printParseErrorCode,
} from "jsonc-parser";
import { printable } from "../general/reason.ts";
import { isRoundedInteger } from "../general/rounding.ts";

/** A position in a text. Lines and columns start at 1; columns count UTF-16 units. */
export interface Place {
  readonly line: number;
  readonly column: number;
}

export interface Problem extends Place {
  /** `topologies.gossip.port: given "x"; allowed: …`. */
  readonly message: string;
}

export interface ConfigurationText {
  readonly value: unknown;
  /** The values that are neither objects nor lists, each with the text that it was read from. */
  scalars(): Iterable<Scalar>;
  /** The position of the setting at `path`, or where it would be. */
  placeOf(path: readonly string[]): Place;
}

interface Scalar {
  readonly path: readonly string[];
  readonly value: unknown;
  readonly written: string;
}

type ReadText =
  | { readonly ok: true; readonly value: ConfigurationText }
  | { readonly ok: false; readonly problems: readonly Problem[] };

/** Longest text, in characters: enough for a thousand overlays. */
export const textCharsMax = 1_048_576;

/** Deepest nesting. Settings have at most seven levels, and the parser is recursive. */
export const depthMax = 32;

/** Most problems to report. A text that isn't JSON has one for each word. */
export const problemsMax = 32;

/** Token kinds of jsonc-parser, which exports them only as a `const enum`. */
const openBrace = 1,
  closeBrace = 2,
  openBracket = 3,
  closeBracket = 4,
  end = 17;

export function readText(
  given: string,
  levelsMax: number = depthMax,
): ReadText {
  const text = given.replace(/^\uFEFF/, " ");
  const placeAt = placesIn(text);
  const refuse = (message: string, offset = 0): ReadText => ({
    ok: false,
    problems: [{ ...placeAt(offset), message }],
  });
  if (text.length > textCharsMax) {
    return refuse(`the file is longer than ${textCharsMax} characters`);
  }
  const tooDeep = offsetTooDeep(text, levelsMax);
  if (tooDeep !== undefined) {
    return refuse(`nested deeper than ${levelsMax} levels`, tooDeep);
  }
  const errors: ParseError[] = [];
  const tree = parseTree(text, errors, { allowTrailingComma: true });
  if (!tree && isEmpty(text)) {
    return refuse("the file is empty: write at least {}");
  }
  if (!tree || errors.length > 0) {
    return { ok: false, problems: problemsOf(errors, text, placeAt) };
  }
  const duplicates = namesTwice(tree, placeAt);
  if (duplicates.length > 0) {
    return { ok: false, problems: duplicates };
  }
  const placeOf = (path: readonly string[]) => placeAt(offsetOf(tree, path));
  const scalars = () => scalarsOf(tree, text, []);
  for (const { path, value, written } of scalars()) {
    if (typeof value !== "number" || !isRoundedInteger(written)) continue;
    const name = printable(path.join(".")).slice(0, 200) || "this";
    return refuse(
      `${name} is an integer that JavaScript can't hold exactly. Write it as a string`,
      offsetOf(tree, path),
    );
  }
  return { ok: true, value: { value: valueOf(tree), scalars, placeOf } };
}

function* scalarsOf(
  node: Node,
  text: string,
  path: readonly string[],
): Generator<Scalar, void, void> {
  const { children, offset, length, value } = node;
  if (!children) {
    yield { path, value, written: text.slice(offset, offset + length) };
  }
  for (const { name, inner } of partsOf(node)) {
    yield* scalarsOf(inner, text, [...path, name]);
  }
}

/** What people write in place of JSON, by the character at a parser's error. */
const mistakes: readonly (readonly [RegExp, string])[] = [
  [/['\u2018\u2019\u201c-\u201e]/, "use straight double quotes"],
  [/[$%]/, "environment variables aren't expanded"],
  [/`/, "remove the backticks of Markdown"],
  [/[NI]/, "JSON has no NaN, None or Infinity, and text needs double quotes"],
  [/#/, "comments start with //"],
  [/[\u00a0\u200b\u202f\u3000\ufeff]/, "remove the invisible character"],
];

/** The first problem of each line. Others on the same line mostly follow from it. */
function problemsOf(
  errors: readonly ParseError[],
  text: string,
  placeAt: PlaceAt,
): readonly Problem[] {
  const byLine = new Map<number, Problem>();
  for (const { error, offset } of errors) {
    const place = placeAt(offset);
    if (byLine.has(place.line)) continue;
    const [, advice] =
      mistakes.find(([start]) => start.test(text.charAt(offset))) ?? [];
    const message = sentenceOf(printParseErrorCode(error)) +
      (advice === undefined ? "" : `; ${advice}`);
    byLine.set(place.line, { ...place, message });
    if (byLine.size === problemsMax) break;
  }
  return [...byLine.values()];
}

/** Whether the text has nothing but comments and white space. */
export function isEmpty(text: string): boolean {
  return createScanner(text, true).scan() === end;
}

/** Converts `ValueExpected` to `invalid JSON: value expected`. */
function sentenceOf(code: string): string {
  const description = code.replace(/([a-z])([A-Z])/g, "$1 $2").toLowerCase();
  return `invalid JSON: ${description}`;
}

/** The position at which the text exceeds the depth limit. */
function offsetTooDeep(text: string, depthMax: number): number | undefined {
  const scanner = createScanner(text, true);
  let depth = 0;
  for (;;) {
    const kind: number = scanner.scan();
    if (kind === end) return undefined;
    if (kind === openBrace || kind === openBracket) depth++;
    if (kind === closeBrace || kind === closeBracket) depth--;
    if (depth > depthMax) return scanner.getTokenOffset();
  }
}

/** Replaces the parser's function, which lets `__proto__` set the prototype. */
function valueOf(node: Node): unknown {
  if (node.type !== "object") return node.children?.map(valueOf) ?? node.value;
  return Object.fromEntries(
    partsOf(node).map(({ name, inner }) => [name, valueOf(inner)]),
  );
}

function namesTwice(node: Node, placeAt: PlaceAt): readonly Problem[] {
  const parts = partsOf(node), seen = new Set<string>();
  const own = parts.filter(({ name }) => seen.has(name) || !seen.add(name))
    .map(({ name, offset }) => ({
      ...placeAt(offset),
      message: `${printable(name).slice(0, 80)}: duplicate name`,
    }));
  return [...own, ...parts.flatMap(({ inner }) => namesTwice(inner, placeAt))]
    .slice(0, problemsMax);
}

/** The position of the value, or of the innermost existing part that would contain it. */
function offsetOf(root: Node, path: readonly string[]): number {
  let part: Part = { name: "", offset: root.offset, inner: root };
  for (const step of path) {
    const next = partsOf(part.inner).find(({ name }) => name === step);
    if (!next) break;
    part = next;
  }
  return part.offset;
}

/** A field of an object or an item of a list, whose name is then its index. */
interface Part {
  readonly name: string;
  readonly offset: number;
  readonly inner: Node;
}

function partsOf({ type, children = [] }: Node): readonly Part[] {
  return children.map((child, index) => {
    const { offset } = child;
    if (type === "array") return { name: String(index), offset, inner: child };
    const [name, inner] = child.children!;
    return { name: name!.value, offset, inner: inner! };
  });
}

type PlaceAt = (offset: number) => Place;

/** Finds lines and columns. The line starts are computed once. */
function placesIn(text: string): PlaceAt {
  let starts: number[] | undefined;
  return (offset) => {
    starts ??= [
      0,
      ...text.matchAll(/\r\n|\n|\r/g).map((end) => end.index + end[0].length),
    ];
    let line = 0;
    for (let step = starts.length; step >= 1; step = Math.floor(step / 2)) {
      while ((starts[line + step] ?? Infinity) <= offset) line += step;
    }
    return { line: line + 1, column: offset - starts[line]! + 1 };
  };
}
