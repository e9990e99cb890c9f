/**
 * What this node's `migrate` and `index` make of a stored actor, without starting it.
 *
 * @module
 */
import type { FieldValue } from "../../api/durable_lists.ts";
import type { Terms } from "../../ports/coordination.ts";
import type { Listed, StoredActor, StoredStatus } from "../../ports/store.ts";
import type { References } from "../../wire/values/encode.ts";
import { stateText } from "../../xstate/machine_nodes.ts";
import type { HostedType } from "./hosted_type.ts";
import { LoadedActor } from "./loaded_actor.ts";
import { changedTerms, failingTerms, fieldsOf } from "./terms.ts";
import type { Problem } from "./turn.ts";

export interface Conversion {
  readonly status: StoredStatus;
  readonly value: string;
  readonly terms: Terms;
  readonly fields: Readonly<Record<string, FieldValue>>;
  /** The note of these terms for the bookkeeping. */
  readonly indexed: string | undefined;
  /** The functions of `index` that have thrown. */
  readonly problems: readonly Problem[];
}

/**
 * Restores an actor that takes no step.
 *
 * @throws If its state doesn't fit the machine.
 */
export function restored(
  id: string,
  type: HostedType,
  stored: StoredActor | undefined,
  references: References,
): LoadedActor {
  return new LoadedActor(id, type, {
    node: "",
    references,
    stateBytesMax: Infinity,
    wallMs: () => 0,
    random: { next: () => 0, bytes: (count) => new Uint8Array(count) },
    post: () => true,
    report: () => {},
    durableIdOf: () => undefined,
    sharesStore: () => true,
    running: new Map(),
  }, stored);
}

/**
 * Describes the stored state, which may be newer than the row. Returns the error if the state doesn't fit the machine, and
 * undefined if the actor was deleted.
 */
export function conversionOf(
  row: Listed,
  stored: StoredActor | undefined,
  type: HostedType,
  references: References,
): Conversion | { readonly error: unknown } | undefined {
  const { id, seq, terms: before = {} } = row;
  let actor: LoadedActor;
  try {
    actor = type.asyncContext.run(() => restored(id, type, stored, references));
  } catch (error) {
    return { error };
  }
  if (!actor.exists) return undefined;
  const { snapshot, bookkeeping } = actor, problems: Problem[] = [];
  const { status } = stored?.seq === seq ? row : actor;
  const isFailing = Object.keys(failingTerms).some((name) => name in before);
  delete bookkeeping.indexed;
  const terms = type.asyncContext.run(() =>
    changedTerms(
      bookkeeping,
      type.index,
      snapshot,
      status,
      problems,
      isFailing,
    )
  ) ?? {};
  const { indexed } = bookkeeping, value = stateText(snapshot.value);
  const { fields } = fieldsOf(terms, undefined, indexed);
  return { status, value, terms, fields, indexed, problems };
}
