/**
 * Reads the argument that `ask`, `send` and `publish` take for events: a type alone, JSON, `@FILE`, or `-` for standard
 * input. The JSON is one event, which may span lines, or one event on each line.
 *
 * @module
 */
import { printable } from "../protocol/general/reason.ts";
import {
  isEmpty,
  textCharsMax,
} from "../protocol/settings/configuration_text.ts";
import { clientCodes, ClientError } from "./client/rest.ts";
import { isUnclosed, parsed, sourceOf } from "./json_input.ts";
import { inputLines } from "./lines.ts";
import { claimStdin, isFile, readText, UsageError } from "./options/secret.ts";
import { outputClosed } from "./printing.ts";

export interface GivenEvent {
  readonly event: object;
  /** What messages call it. */
  readonly what: string;
}

/** The name of a JSON file, or a path. */
const fileName = /^(?!@).*\.(nd)?json[cl5]?$|^(\.\.?|~)[/\\]/i;

/** Standard input, a file, no text, a misread text, or an attempt at JSON. */
const notAType = /^-$|^@|^\s*$|[\p{Cc}\uFFFD]|[{}"]|^\s*\[.*\]\s*$/u;

const LINES_ADVICE = "For several, write one event on each line";

/** @throws {UsageError} If the argument is the name of a file without its `@`. */
export function isType(argument: string): boolean {
  if (notAType.test(argument)) return false;
  // A plain word, such as `start`, stays a type even beside a script of that name.
  const isPath = /[./\\]/.test(argument) && isFile(argument);
  if (!isPath && !fileName.test(argument)) return true;
  throw new UsageError(printable(
    `${argument} looks like a file. If it is a type, write {"type": "${argument}"}. To read a file, write @FILE`,
  ));
}

/**
 * Yields the events of an argument that is no type. Those of standard input come as their lines arrive. Any others come only
 * if all are valid.
 *
 * @throws {UsageError} If the text can't be read, or has something other than events.
 */
export async function* eventsOf(
  argument: string,
): AsyncGenerator<GivenEvent, void, void> {
  const source = sourceOf(argument);
  if (argument === "-") {
    claimStdin("the events");
    return yield* eventsIn(inputLines(), source);
  }
  const lines = (await readText(argument, "the event")).split("\n");
  const events = await Array.fromAsync(eventsIn(lines, source));
  if (events.length > 0) return yield* events;
  const empty = argument.startsWith("@") ? source : "the argument";
  throw new UsageError(printable(`Cannot parse the event: ${empty} is empty`));
}

export async function* eventsIn(
  lines: Iterable<string> | AsyncIterable<string>,
  source: string,
): AsyncGenerator<GivenEvent, void, void> {
  let text = "", number = 0, linesBefore = 0, count = 0, spansLines = false;
  const take = (): GivenEvent => {
    const what = source === "argument" || spansLines
      ? "the event"
      : `line ${number}`;
    if (outputClosed.aborted) {
      const message = `Stopped before ${what}: the output was closed`;
      throw new ClientError(message, clientCodes.refused);
    }
    const event = parsed(text, {
      what,
      source,
      linesBefore,
      advice: LINES_ADVICE,
    });
    text = "";
    count++;
    if (Object(event) === event && !Array.isArray(event)) {
      return { event: event as object, what };
    }
    throw notAnEvent(what, `. ${LINES_ADVICE}`);
  };
  for await (const line of lines) {
    if (text === "") linesBefore = number;
    number++;
    if (text === "" && /^\s*(\/\/[^\r]*\r?)?$/.test(line)) continue;
    text += text === "" ? line : `\n${line}`;
    if (text.length <= textCharsMax) {
      // A comment may span lines too.
      if (spansLines || isEmpty(text)) continue;
      spansLines = count === 0 && isUnclosed(text);
      if (spansLines) continue;
    }
    yield take();
  }
  if (spansLines) yield take();
}

export function notAnEvent(what: string, advice = ""): UsageError {
  return new UsageError(
    `Cannot use ${what}: it must be a JSON object with a "type", such as {"type": "chat"}${advice}`,
  );
}
