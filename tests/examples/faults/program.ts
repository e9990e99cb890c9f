/**
 * Runs the text of an example or of a guide's code block as a simulated process. These programs start their node when they are
 * imported, so their text becomes the body of a function, whose parameters hide imports and globals such as `startNode`.
 *
 * @module
 */
import assert from "node:assert/strict";
import { startNode } from "rookery";
import type { ExploreHost } from "rookery/sim";
import { root } from "../../architecture/source.ts";

/** A value of a program, whose text the compiler doesn't see here. */
// deno-lint-ignore no-explicit-any
export type Untyped = any;

/** Runs the program anew, with these values for its fakes. */
export type Program = (fakes: Record<string, unknown>) => Promise<Untyped>;

/** A text that must occur in the program, and its replacement. */
export type Edit = readonly [from: string | RegExp, to: string];

export interface Excerpt {
  /** In a document, the heading after which the code block comes. Default: the title. */
  readonly heading?: string;
  /** The text before which the program ends, because the test takes over as its client. */
  readonly until?: string;
  readonly edits?: readonly Edit[];
  /** The imports and globals that the test replaces, besides `startNode`. */
  readonly fakes?: readonly string[];
  /** The expression that the program resolves to. Default: `node`. */
  readonly result?: string;
}

const importPattern = /^import [^;]+;/gm;

/** Compiles a file under `docs`. That is real I/O, so call it before `explore`. */
export async function load(
  path: string,
  excerpt: Excerpt = {},
): Promise<Program> {
  const { fakes = [], result = "node" } = excerpt;
  const url = new URL(`docs/${path}`, root), text = textOf(url, excerpt);
  const imports = text.match(importPattern)!.join("\n")
    .replace(/"(\.[^"]+)"/g, (_, file) => `"${new URL(file, url)}"`);
  const source = `${imports}
    export default async function ({ startNode, ${fakes.join()} }) {
      ${text.replace(importPattern, "").replace(/^export /gm, "")}
      return ${result};
    }`;
  const address = `data:text/typescript,${encodeURIComponent(source)}`;
  return (await import(address)).default;
}

function textOf(
  url: URL,
  { heading = "", until, edits = [] }: Excerpt,
): string {
  let text = Deno.readTextFileSync(url);
  const find = (part: string): number => {
    assert(text.includes(part), `${url} no longer has ${part}`);
    return text.indexOf(part);
  };
  if (url.pathname.endsWith(".md")) {
    text = /```ts.*\n([^]*?)```/.exec(text.slice(find(`# ${heading}`)))![1]!;
  }
  if (until) text = text.slice(0, find(until));
  for (const [from, to] of edits) {
    const edited = text.replace(from, to);
    assert.notEqual(edited, text, `${url} no longer has ${from}`);
    text = edited;
  }
  return text;
}

/** Returns a `startNode` that keeps a program's settings, except for its store and its addresses. */
export function startOn(
  { world, store }: ExploreHost,
): (settings: Untyped) => Promise<Untyped> {
  return ({ name: _, topologies, distribution, durable, ...others }) =>
    startNode({
      ...others,
      ...distribution
        ? { distribution: { cookie: "a secret for this test" } }
        : { topologies },
      ...durable && { durable: { ...durable, store } },
    }, world);
}

type Starter = (host: ExploreHost) => Promise<Untyped>;

/** Two nodes that run the same program. */
export function pairOf(
  program: Program,
  fakesOf: (host: ExploreHost) => object | Promise<object> = () => ({}),
): Record<"a" | "b", Starter> {
  const start: Starter = async (host) =>
    program({ startNode: startOn(host), ...await fakesOf(host) });
  return { a: start, b: start };
}

/** Does what the manual tells an operator to do once an outage has used up an actor's attempts. */
export async function retryIfParked(actor: Untyped): Promise<void> {
  if ((await actor.waiting()).for === "operator") await actor.retry();
}
