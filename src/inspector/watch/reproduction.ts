/**
 * Collects what a test needs to repeat a crash of a machine, or finds the reason why no test can.
 *
 * @module
 */
import {
  type AnyRef,
  crashEventType,
  kindOf,
  lastEventOf,
  type Logic,
  logicOf,
} from "../../otp/mod.ts";
import { originals } from "../../xstate/attached.ts";
import { functionsIn } from "../../xstate/dropped_replies.ts";
import type { Reproduction } from "./frame.ts";
import { storedReply } from "./replies.ts";
import { sourceOf } from "./source_text.ts";
import { isLibraryFile, stackLine } from "./stack.ts";

interface State {
  readonly context: unknown;
  readonly children?: object;
  readonly historyValue?: Readonly<Record<string, readonly { id: string }[]>>;
}

/** A stack can have any text, and a test must not import code from that text or from the network. */
const localFile = /^(?:file:\/\/)?\/(?![/\\])|^[a-z]:[/\\]/i;

const earlierContext =
  "context (as it was before the event, since the machine changes it in place)";

/** Code such as `context.seen.add(id)` or `context.count++`. */
const inPlace =
  /\bcontext(\??\.[\w$]+|\[[^\]]*\])+\s*(\.(add|clear|delete|pop|push|reverse|set|shift|sort|splice|unshift)\(|\+\+|--|[-+*/|&?]*=(?!=))|(\+\+|--|delete )context\b/;

/** Returns a sentence if there is no test. `library` is as in `CrashReport`. */
export function reproductionOf(
  ref: AnyRef,
  stack: readonly string[],
  library: string | undefined,
): Reproduction | string {
  if (kindOf(ref) !== "machine") return "The actor is not a state machine.";
  const last = lastEventOf(ref);
  if (!last) return "It crashed before its first event.";
  if (last.type === crashEventType) {
    return "The error came from outside its steps, so no event repeats it.";
  }
  const { context, children = {}, historyValue = {} } = ref
    .getSnapshot() as unknown as State;
  const source = sourceOf({ context, event: eventOf(last) });
  if (!source) return "Its context or the event is too large to copy.";
  const file = machineFileIn(stack, library);
  return {
    ...source,
    ...changesInPlace(logicOf(ref)) && {
      code: `${source.code}\nfillIn("${earlierContext}", context);`,
      gaps: [earlierContext, ...source.gaps],
    },
    ...file !== undefined && localFile.test(file) && !isMainFile(file) &&
      { file },
    children: Object.keys(children).slice(0, 10),
    history: Object.fromEntries(
      Object.entries(historyValue).map((
        [id, states],
      ) => [id, states.map((state) => state.id)]),
    ),
  };
}

/** Nothing keeps a copy of the context before a step, so only the machine's code shows that the step may have changed it. */
function changesInPlace(logic: Logic): boolean {
  const { config, implementations: { actions, guards } } = Object(logic);
  const own = (value: object): readonly object[] =>
    functionsIn(value, 10_000, false);
  // A built-in action such as `assign` has the program's functions as its fields.
  return own([config, actions, guards]).flatMap((it) => [it, ...own({ ...it })])
    .some((it) =>
      inPlace.test(Function.prototype.toString.call(originals.get(it) ?? it))
    );
}

/** The event of a request gets a `reply` that does nothing. Reading the real one would be a promise to answer. */
function eventOf(event: { readonly type: string }): object {
  const { reply, ...fields } = Object.getOwnPropertyDescriptors(event);
  if (!reply) return event;
  const value = reply.get ? storedReply(false) : reply.value;
  return Object.defineProperties(
    {},
    { ...fields, reply: { value, enumerable: true } },
  );
}

/** The file of the action or guard that XState has called. Outer frames belong to whatever sent the event. */
function machineFileIn(
  stack: readonly string[],
  library: string | undefined,
): string | undefined {
  const files = stack.map((text) => stackLine(text).file);
  const end = files.findIndex((file) =>
    /(?<![/\\]src)[/\\]xstate[/\\@]/.test(file ?? "")
  );
  return files.slice(0, end < 0 ? undefined : end)
    .findLast((file) => file !== undefined && !isLibraryFile(file, library));
}

/** Importing the main file would start the program. */
function isMainFile(file: string): boolean {
  const main = (globalThis as { process?: { argv?: readonly string[] } })
    .process?.argv?.[1]?.replaceAll("\\", "/");
  const path = file.startsWith("file:") ? decodeURIComponent(file) : file;
  return !!main && path.replaceAll("\\", "/").endsWith(main);
}
