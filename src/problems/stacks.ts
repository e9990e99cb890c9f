/**
 * Finds the place in the program at which an error was thrown.
 *
 * @module
 */
import type { Failure } from "../api/failures.ts";
import { triggerOf } from "../xstate/triggers.ts";
import { chainOf, framesOf, reasonOf } from "../protocol/general/reason.ts";
import type { Finding } from "./finding.ts";

/** Frames of the runtime, and of packages in `node_modules`, in Deno's cache or on JSR. */
const foreign =
  /[ (](node|ext|bun|native|unknown):|node_modules|\/npm\/.*\/\d+\.\d+\.\d+|\/\/jsr\.io\//;

/** Found at the first failure: reading a stack makes Deno decode a source map, which is large in the npm package. */
let ownFolders: readonly string[] | undefined;

/** Where Rookery's sources are, or its npm package, which may be linked from anywhere. Unknown in a program's bundle. */
function findOwnFolders(): readonly string[] {
  const root = /([^ (]+\/)(src\/problems\/stacks\.ts|shared\/[^/]+\.js)/
    .exec(framesOf(new Error())[0] ?? "")?.[1];
  return root ? ["src/", "actors/", "shared/"].map((it) => root + it) : [];
}

function isOfProgram(frame: string): boolean {
  ownFolders ??= findOwnFolders();
  // Built-in functions have no line, or on Bun line 0.
  return /:[1-9]\d*\)?$/.test(frame) && !foreign.test(frame) &&
    !ownFolders.some((folder) => frame.includes(folder));
}

/**
 * The program's frames in the innermost cause that has any, or else all frames. The first line also names the event. Each
 * place has a bucket, so that refused input hides no bug, not even one in the same machine.
 */
export function originOf(
  failure: Failure | undefined,
): Pick<Finding, "stack" | "bucket"> {
  const chain = chainOf(failure?.error).toReversed();
  const stacks = chain.map((it) => framesOf(triggerOf(it)?.original ?? it));
  const ofProgram = stacks.map((frames) => frames.filter(isOfProgram));
  const [first = "", ...rest] =
    [...ofProgram, ...stacks].find((frames) => frames.length > 0) ?? [];
  const { type, source } = chain.map(triggerOf).find(Boolean) ?? {};
  const event = [type && `on "${type}"`, source && `from ${source}`].filter(
    Boolean,
  ).join(" ");
  const head = [first, event && reasonOf(event)].filter(Boolean).join(", ");
  return {
    stack: head === "" ? [] : [head, ...rest],
    bucket: (failure?.type ?? "") + first,
  };
}
