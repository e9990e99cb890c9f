/**
 * A mark is the digest of the code that derives a field or the state value of a type's actors. Each host has its marks in its
 * lease, and a ledger has those with which all rows agree.
 *
 * The ledger is an array: the fields that are filled in, and then the marks. Releases up to 0.14.0 write only the fields.
 * During a pass, the marks may have a checkpoint, from which another process with the same code continues.
 *
 * @module
 */
import type { Ledger, WorkQueues } from "../../ports/queues.ts";
import type { HostedType } from "../actor/hosted_type.ts";
import { digest } from "../format/receipts.ts";

/** By the name of a field. A type with `migrate` also has one under `STATE`. */
export type Marks = Readonly<Record<string, string>>;

/** Stands for the state value among the names of fields. No field can have this name. */
export const STATE = "rookery.state";

/** In place of a mark in the ledger: rows may have been derived by any code, or a pass is rewriting some that differ. */
export const UNKNOWN = "?", REWRITING = "!";

/** The name of the checkpoint among the marks. It is the digest of a pass's marks, followed by the last id that agrees. */
export const CHECKPOINT = "rookery.checkpoint";

export function checkpointOf(marks: Marks, after: string): string {
  return `${digest(JSON.stringify(marks))} ${after}`;
}

/** The id in the ledger's checkpoint. Undefined unless a pass with these marks has left it. */
export function afterCheckpoint(known: Marks, own: Marks): string | undefined {
  const prefix = checkpointOf(own, ""), text = known[CHECKPOINT];
  return text?.startsWith(prefix) ? text.slice(prefix.length) : undefined;
}

export function marksOf({ index = {}, migrate, version }: HostedType): Marks {
  const marks = Object.entries(index)
    .map(([field, read]) => [field, digest(`${read}`)]);
  if (migrate) marks.push([STATE, digest(`${version} ${migrate}`)]);
  return Object.fromEntries(marks);
}

/** The names for which other code may give other results. Another `migrate` may change all of them. */
export function differing(own: Marks, other: Marks): readonly string[] {
  if (own[STATE] !== other[STATE]) return Object.keys({ ...own, [STATE]: "" });
  return Object.keys(own).filter((name) => own[name] !== other[name]);
}

/** No queue has this name. */
export function ledgerOf(type: string): string {
  return `/index/${type}`;
}

export function readMarks(
  { text }: Ledger,
): { readonly filled: readonly string[]; readonly marks: Marks } {
  const entries: (string | Marks)[] = JSON.parse(text ?? "[]");
  return {
    filled: entries.filter((entry) => typeof entry === "string"),
    marks: entries.find((entry) => typeof entry === "object") ?? {},
  };
}

/** Resolves to false if the ledger has changed since it was read. */
export async function writeMarks(
  store: WorkQueues,
  type: string,
  { version, text: before }: Ledger,
  filled: readonly string[],
  marks: Marks,
): Promise<boolean> {
  const text = JSON.stringify([...filled, marks]);
  return text === before ||
    await store.writeLedger(ledgerOf(type), version, text);
}
