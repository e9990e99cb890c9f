/**
 * Warns when a compatible machine changes a stored state without being told to, as it does after a rollback: its schema
 * removes fields, or it takes the state of another version for its own.
 *
 * @module
 */
import { isShapeHash } from "./machine_version.ts";

/** Limits of the causes that are reported for a type, and of the fields that one warning names. */
const CAUSES_MAX = 100, FIELDS_MAX = 20;

/** By hosted type. All its actors would report the same. */
const reported = new WeakMap<object, Set<string>>();

interface Type {
  readonly machine: { readonly version?: string | undefined };
  readonly version: string;
  readonly migrate?: unknown;
}

/** Returns the warnings that this type hasn't had yet. `removed` has the paths of the fields that its schema has removed. */
export function newWarnings(
  type: Type,
  writtenBy: string,
  removed: readonly string[],
): readonly string[] {
  const causes = reported.get(type) ?? new Set<string>();
  reported.set(type, causes);
  const isNew = (cause: string): boolean =>
    causes.size < CAUSES_MAX && !causes.has(cause) && !!causes.add(cause);
  const warnings: string[] = [];
  if (isRelabelled(type, writtenBy) && isNew(`version ${writtenBy}`)) {
    const own = type.machine.version
      ? `version "${type.version}"`
      : "a machine without a version";
    warnings.push(
      `its state has version "${writtenBy}", and ${own} continues it unchanged and stores it as its own. A later migration can then convert it a second time. Give host the option migrate, to convert the state, accept it, or throw`,
    );
  }
  const fields = removed.values().filter((path) => isNew(endsOf(path)))
    .take(FIELDS_MAX).toArray();
  if (fields.length > 0) {
    warnings.push(
      `the schema in the option context removes ${
        fields.join(", ")
      } from its state. To keep such fields through a rollback, let the schema pass unknown ones. To drop them, use migrate`,
    );
  }
  return warnings;
}

/** Machines without a `version` get a new hash with most edits, which says nothing about their data. */
function isRelabelled(type: Type, writtenBy: string): boolean {
  return !type.migrate && writtenBy !== type.version &&
    (!!type.machine.version || !isShapeHash(writtenBy));
}

/** Leaves out what may be the keys of a record, as in `context.players.ada.score`. */
function endsOf(path: string): string {
  return path.replace(/^(context\.[^.]*\.).*\./s, "$1.");
}
