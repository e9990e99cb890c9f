/**
 * Settings show each secret as "protected". In a change of settings, that word stands for the present secret.
 *
 * @module
 */
import { Secret } from "../../wire/secret.ts";
import { printable } from "../general/reason.ts";
import { type Finding, secretNames, SettingsError } from "./checks.ts";

type Path = readonly string[];

type Fields = Readonly<Record<string, unknown>>;

/** The deepest secret is `overlays.<name>.symmetric_keys.<index>.key`. */
const depthMax = 5;

/**
 * Replaces each placeholder in unchecked settings with the secret that `present` has in its place.
 *
 * @throws {SettingsError} If there is none.
 */
export function withPresentSecrets<Given>(
  given: Given,
  present: unknown,
): Given {
  const { filled, findings } = fillPlaceholders(given, present);
  if (findings.length === 0) return filled as Given;
  throw new SettingsError(findings.map(({ text }) => text));
}

/** The same, but returns the problems. */
export function fillPlaceholders(
  given: unknown,
  present: unknown,
): { readonly filled: unknown; readonly findings: readonly Finding[] } {
  const missing: Path[] = [];
  const filled = fill(given, present, [], missing);
  const problem =
    '"protected" stands for the present secret, but there is none. Give the secret itself';
  return { filled, findings: missing.map((path) => findingAt(path, problem)) };
}

/** What is wrong with a placeholder at a start, where it has nothing to stand for. */
export const placeholderWarning =
  '"protected" is the placeholder of a hidden secret. At a start it becomes the secret, which anyone can guess. Give the real one';

/** A warning for each placeholder in settings that something starts with. */
export function placeholdersIn(settings: unknown): readonly Finding[] {
  return fillPlaceholders(settings, undefined).findings
    .map(({ path }) => findingAt(path, placeholderWarning));
}

/** Copies only the objects that contain a placeholder, since others may be instances of the program's classes. */
function fill(
  given: unknown,
  present: unknown,
  path: Path,
  missing: Path[],
): unknown {
  const text = given instanceof Secret ? given.reveal() : given;
  if (text === "protected" && secretNames.has(path.at(-1) ?? "")) {
    if (present instanceof Secret) return present;
    missing.push(path);
  }
  if (typeof given !== "object" || !given || path.length >= depthMax) {
    return given;
  }
  const changed = Object.entries(given).flatMap(([name, value]) => {
    // A list of keys may have another order now.
    const before = Array.isArray(present)
      ? present.find((each) => each?.id === value?.id)
      : ownField(present, name);
    const filled = fill(value, before, [...path, name], missing);
    return Object.is(filled, value) ? [] : [[name, filled] as const];
  });
  if (changed.length === 0) return given;
  const copy = Array.isArray(given) ? [...given] : { ...given };
  return Object.assign(copy, Object.fromEntries(changed));
}

/** Reading an inherited one can throw, as `toString.caller` does. */
function ownField(value: unknown, name: string): unknown {
  const fields: Fields = Object(value);
  return Object.hasOwn(fields, name) ? fields[name] : undefined;
}

function findingAt(path: Path, problem: string): Finding {
  return { path, text: `${printable(path.join("."))}: ${problem}` };
}
