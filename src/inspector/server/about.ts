/**
 * The inspector's first response to its page.
 *
 * @module
 */
import type { Overview } from "../watch/source.ts";
/** What the page shows, and what the viewer may do. */
export interface About {
  /** Version of the protocol between page and server. */
  readonly version: 1;
  /** The node's name, or the root actor's id. */
  readonly title: string;
  readonly viewer: {
    readonly name: string;
    readonly may: {
      readonly restart: boolean;
      /** Delete durable actors; the same as `restart` if it is missing. */
      readonly delete?: boolean;
      readonly crash: boolean;
      /** Send events to actors of the program. */
      readonly send: boolean;
      /** Turn debug events of a topology on and off. */
      readonly debug: boolean;
    };
  };
  /** Path of the actor above those of the program, such as `actors`; missing if all actors belong to the program. */
  readonly program?: string;
  /** Whether the page passes on the reports of the program that opened it. */
  readonly reports?: boolean;
  /** Nodes whose actors can be shown, this one first. */
  readonly nodes: readonly {
    readonly name: string;
    readonly isSelf: boolean;
  }[];
  /** Whether the page has a logout. */
  readonly login: boolean;
}

/** The program's actors on one node. */
export interface NodeOverview extends Overview {
  readonly node: string;
  /** Why its actors are unknown. It then has no rows. */
  readonly unknown?: "no answer" | "no inspector" | "not asked";
}
