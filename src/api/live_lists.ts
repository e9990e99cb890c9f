/**
 * Lists that update themselves: the types of `fromList`.
 *
 * @module
 */
import type {
  AnyActorRef,
  AnyEventObject,
  MetaObject,
  StateMachine,
} from "xstate";
import type { NamesOf, OnlyDeclared } from "./actor_types.ts";
import type { ListedActor, ListOptions } from "./durable_lists.ts";

/** What a machine from `fromList` lists. The rows always have their `fields`. */
export interface LiveListOptions<Entry = unknown>
  extends Omit<ListOptions<Entry>, "after" | "fields"> {
  /**
   * Also counts the matches, up to this number, which may be at most 100,000. The node reads so many rows when the list
   * opens, and keeps them in memory. To get only the count, pass `limit: 0`.
   */
  readonly countMax?: number | undefined;
}

/**
 * The function that `fromList` takes. `Field` are the names in its `where`. The condition makes the compiler pick `Entry`
 * first, so that it doesn't widen the literals in the options.
 */
export type OptionsOf<Entry, Field extends PropertyKey> = [Entry] extends
  [unknown] ? (key: string) => LiveListOptions<NoInfer<Entry>> & {
    readonly where?:
      | OnlyDeclared<Field, NamesOf<NoInfer<Entry>, "fields">, unknown>
      | undefined;
  }
  : never;

/** The context of a machine from `fromList`. */
export interface LiveList<Entry = unknown> {
  /** The first page of `node.list`. It is empty until the list has been read. */
  readonly actors: readonly ListedActor<Entry>[];
  /** How many actors match, up to `countMax`. It is undefined without that option, and until the list has been read. */
  readonly count: number | undefined;
  /** Why the list is `stale`. It may quote the database, so don't show it to visitors. */
  readonly error: string | undefined;
}

/** Advanced. The machine that `fromList` returns. It takes no events from callers. */
export type ListMachine<Entry = unknown> = StateMachine<
  LiveList<Entry>,
  { type: "rookery.listed" },
  Record<string, AnyActorRef | undefined>,
  never,
  never,
  never,
  never,
  "loading" | "live" | "stale",
  string,
  unknown,
  never,
  AnyEventObject,
  MetaObject,
  Record<never, never>
>;
