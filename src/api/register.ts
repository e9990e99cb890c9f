/**
 * Lets the compiler check names in code that has no node, such as `refTo`.
 *
 * Deno checks Rookery's source together with the program's `Register`. So Rookery itself must not pass a plain `string`
 * to a function that takes a `TypeName` or a `LogName`.
 *
 * @module
 */
import type { EventOf, InputOf } from "./actor_types.ts";

/**
 * Tells the compiler the names of your actors and logs.
 *
 * Extend it in the file that declares your `Actors`, with the name under which you import Rookery:
 *
 * ```js ignore
 * declare module "rookery" {
 *   interface Register {
 *     actors: Actors; // the interface that you pass to startNode
 *     logs: { output: string }; // the entries of each log, for all types of actors
 *   }
 * }
 * ```
 *
 * - With `actors`, the compiler checks the names in `refTo`, `fromDurable` and `fromList`, the fields and states of a
 *   list, and the events and inputs in a handler's `enqueue.sendTo` and `enqueue.create`. XState's own `sendTo` still needs
 *   `refTo<typeof machine>` to check events, and the input and output of a child need `fromDurable<typeof machine>`.
 * - With `logs`, it checks the names and entries in `append`, `logOf` and `enqueue.append`. Logs with the same name share
 *   a type. Write the types out, since taking them from `Actors` would be circular.
 * - Machines may name each other and themselves. Give a handler that calls `enqueue` a body in braces, or else its type
 *   may be circular.
 */
// deno-lint-ignore no-empty-interface -- programs extend it
export interface Register {}

/** The name of a registered type. It reads only the keys, since reading an entry within its own machine would be circular. */
export type TypeName = NamesIn<"actors">;

/** The name of a registered log. */
export type LogName = NamesIn<"logs">;

/** The entry in `Actors` with this name, unless the caller gives one; `unknown` without both. */
export type EntryOr<Given, Name> = unknown extends Given
  ? MemberOf<"actors", Name>
  : Given;

/** The type of the entries of the log with this name; `unknown` without `Register`. */
export type LogValue<Name> = MemberOf<"logs", Name>;

/** The names of the logs whose entries have this type, or a narrower or wider one. */
export type LogWith<Value> = Register extends { logs: infer Logs } ?
    & LogName
    & {
      [Name in keyof Logs]-?: [Value] extends [Logs[Name]] ? Name
        : Logs[Name] extends Value ? Name
        : never;
    }[keyof Logs]
  : string;

type NamesIn<Part extends string> = Register extends Record<Part, infer All>
  ? keyof All & string
  : string;

type MemberOf<Part extends string, Name> = Register extends
  Record<Part, infer All> ? All[Name & keyof All]
  : unknown;

/**
 * Marks a reference with the name or the logic of its actor. The mark exists only as a type. Without `Register` there is
 * none, so that one variable can hold references to several types.
 */
export type To<Target> = Register extends { actors: unknown }
  ? { readonly "~to"?: Target }
  : unknown;

/** The events for a reference with this mark. `Event` are those that XState knows of. */
export type EventFor<Target, Event> = unknown extends EntryFor<Target> ? Event
  : EventOf<EntryFor<Target>>;

/** The arguments of `create` after a reference with this mark. */
export type InputFor<Target, Input = InputOf<EntryFor<Target>>> =
  undefined extends Input ? [input?: Input] : [input: Input];

type EntryFor<Target> = Target extends string ? MemberOf<"actors", Target>
  : Target;
