/**
 * Messages between the page and the worker that runs the cluster.
 *
 * @module
 */
import type { ChartNode } from "../../src/inspector/chart/chart.ts";
import type { Run, RunStep } from "../../src/sim/run_link.ts";
import type { ClusterView, Deed } from "./view.ts";

export type ToWorker =
  /** Starts the cluster. This is the first message. */
  | {
    readonly type: "start";
    readonly run: Run;
    /** Address of a module with the visitor's machine. */
    readonly machine?: string;
  }
  /** Sets the number of virtual seconds per second. */
  | { readonly type: "speed"; readonly speed: number }
  | { readonly type: "do"; readonly what: Deed; readonly to?: string }
  | AskMessage;

/** A request of the inspector's page to a node. The answer arrives at the port. */
export interface AskMessage {
  readonly type: "ask";
  readonly path: string;
  readonly method: string;
  readonly body?: string;
  /** Where {@linkcode AnswerPart}s go. A message from there ends the request. */
  readonly port: MessagePort;
}

/** The parts of an answer: first its head, then its content, then the end. */
export type AnswerPart =
  | {
    readonly status: number;
    readonly headers: readonly (readonly [name: string, value: string])[];
  }
  | Uint8Array
  | "end";

export type FromWorker =
  | ViewMessage
  /** The chart of the visitor's machine, or why it can't run. */
  | { readonly type: "chart"; readonly chart: ChartNode }
  | { readonly type: "failed"; readonly message: string };

export interface ViewMessage {
  readonly type: "view";
  readonly view: ClusterView;
  /** What was done to the cluster so far, and what is still planned. */
  readonly steps: readonly RunStep[];
}
