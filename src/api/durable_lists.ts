/**
 * Lists of durable actors.
 *
 * @module
 */
import type { StateOf } from "./actor_types.ts";

/** The value of a declared field. */
export type FieldValue = string | number | boolean | null;

/** Which actors to find. `Entry` is what the interface of the cluster's actors has for their type. */
export interface ActorFilter<Entry = unknown> {
  /** An active state, with dots between it and its parents: `open` includes `open.paying`. */
  readonly state?:
    | (StateOf<Entry> extends { value: infer Value } ? PathsIn<Value> : string)
    | undefined;
  readonly status?: ListedActor["status"] | undefined;
  /** Values of the fields in the type's `index`. Put the rarest one first. */
  readonly where?: FieldsOf<Entry> | undefined;
}

/** Which page of them to list. */
export interface ListOptions<Entry = unknown> extends ActorFilter<Entry> {
  /** From 1 to 1,000; 100 by default. */
  readonly limit?: number | undefined;
  /** The `next` of the page before. */
  readonly after?: string | undefined;
  /** By the time of creation, instead of by key. */
  readonly order?: "newest" | "oldest" | undefined;
}

/** Actors in the order of their keys, or in the `order` that was asked for. */
export interface ActorPage<Entry = unknown> {
  readonly actors: readonly ListedActor<Entry>[];
  /** Undefined on the last page. */
  readonly next: string | undefined;
}

/** An actor in a list. */
export interface ListedActor<Entry = unknown> {
  readonly key: string;
  readonly status: "active" | "done" | "parked";
  /** For people, such as `open.paying`. Commas separate parallel states. */
  readonly state: string;
  /** The time of its latest step, in ms since the Unix epoch. */
  readonly changedAtMs: number;
  /**
   * The values of the fields in its type's `index`, if that has any. A field that can't be computed is missing. In a list
   * without an `order`, this property is not enumerable, so JSON leaves it out. If the types declare no fields, any can be read.
   */
  readonly fields?: FieldsOf<Entry> extends infer Fields
    ? Fields extends unknown
      ? keyof Fields extends never ? Readonly<Record<string, FieldValue>>
      : Fields
    : never
    : never;
}

/** The fields that `ByKey` declares, or else any. */
export type FieldsOf<Entry> = Entry extends
  { readonly fields?: infer Fields extends object } ? Partial<Fields>
  : Readonly<Record<string, FieldValue>>;

/** The states in a state value, each with its parents. */
export type PathsIn<Value> = string extends Value ? string
  : Value extends string ? Value
  : {
    [Key in keyof Value & string]-?:
      | Key
      | `${Key}.${PathsIn<NonNullable<Value[Key]>>}`;
  }[keyof Value & string];
