/**
 * What can be done to the cluster, and what the page shows of it. The worker sends it as data.
 *
 * @module
 */

/** The nodes, each on a simulated computer of its own. */
export const places = ["north", "south", "west"] as const;

export type Place = typeof places[number];

/** `kill`, `start` and `cut` have a place, `lose` has a percentage. `grind` can have a `stone`, and `order` be `doomed`. */
export type Deed =
  | "kill"
  | "start"
  | "grind"
  | "order"
  | "cut"
  | "heal"
  | "lose"
  | "send";

/** An actor whose statechart can be shown. */
export interface ActorView {
  readonly name: string;
  /** The node that runs it, or ran it last. */
  readonly place: Place;
  /** State value, such as `brewing`. */
  readonly state: string;
  /** Whether its node is running. */
  readonly isRunning: boolean;
  readonly restarts: number;
}

/** Something that happened, as a sentence. */
export interface NewsItem {
  readonly number: number;
  readonly atMs: number;
  readonly text: string;
  readonly tone: "good" | "bad" | "plain";
}

export interface ClusterView {
  /** Virtual time since the start. */
  readonly atMs: number;
  readonly nodes: readonly {
    readonly place: Place;
    readonly state: "starting" | "running" | "dead";
    /** How often it has started. */
    readonly starts: number;
    /** The nodes that it is connected to. */
    readonly connected: readonly Place[];
  }[];
  /** The latest order, a durable actor. */
  readonly order: ActorView | undefined;
  /** The machine that the visitor has written. */
  readonly own: ActorView | undefined;
  /** An ordinary actor. */
  readonly grinder: ActorView | undefined;
  /** The node that the network cuts off. */
  readonly cutOff: Place | undefined;
  /** Share of lost packets, from 0 to 1. */
  readonly lossRate: number;
  /** Messages between nodes since the last view, at most one for each direction. */
  readonly messages: readonly (readonly [from: Place, to: Place])[];
  /** Orders served so far. */
  readonly served: number;
  /** Answers of the grinder so far. */
  readonly answers: number;
  /** Restarts of the grinder so far, on whichever process. */
  readonly grinderRestarts: number;
  readonly packetsLost: number;
  readonly news: readonly NewsItem[];
  /** Depends on every event that a node has reported so far. */
  readonly fingerprint: string;
}
