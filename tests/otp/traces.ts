/** Actors that record their starts and ends: `+a`, `-a`. If every `+` has its `-`, nothing leaked. */
import { createMachine } from "xstate";
import {
  type AnyRef,
  type ChildSpec,
  fromPort,
  type Logic,
  type Restart,
  startTree,
  type Strategy,
  supervisor,
  type Tree,
} from "../../src/otp/mod.ts";
import { VirtualClock } from "../../src/sim/clock.ts";
import type { SupervisorSpec } from "../../src/otp/supervisor.ts";

type TracedEvent = { readonly type: "boom" | "ping" };

/** A trace, and the actors that write it. */
export class Trace {
  /** Entries since the last {@linkcode take}. */
  #entries: string[] = [];
  readonly #open: string[] = [];
  /** Functions that crash a port from outside a step, by its name. */
  readonly fail: Map<string, (error: unknown) => void> = new Map();

  /** Returns the entries since the last call. */
  take(): string {
    const taken = this.#entries.join(" ");
    this.#entries = [];
    return taken;
  }

  /** Names that have started and not ended, in start order. */
  get open(): readonly string[] {
    return this.#open;
  }

  write(entry: string): void {
    this.#entries.push(entry);
  }

  /** A port that records its start and end, and crashes on `boom`. */
  port(name: string): Logic<TracedEvent> {
    return fromPort<TracedEvent, unknown, { type: string }>(
      ({ fail, up }) => {
        this.write(`+${name}`);
        this.#open.push(name);
        this.fail.set(name, fail);
        return {
          receive: ({ type }) => {
            if (type === "boom") throw new Error(`${name} boom`);
            up({ type: "pong" });
          },
          [Symbol.dispose]: () => {
            this.write(`-${name}`);
            this.#open.splice(this.#open.lastIndexOf(name), 1);
          },
        };
      },
    );
  }

  /** A machine that holds a port, crashes on `boom` or with its port, and completes on `finish`. */
  worker(name: string): Logic {
    return createMachine({
      id: name,
      invoke: { src: this.port(name), id: "port" },
      on: {
        boom: {
          actions: () => {
            throw new Error(`${name} boom`);
          },
        },
        finish: ".finished",
      },
      initial: "working",
      states: { working: {}, finished: { type: "final" } },
    });
  }

  /** Specifications of one worker for each name, with the same restart policy. */
  workers(names: string, restart?: Restart): readonly ChildSpec[] {
    return names.split(" ").map((id) => ({
      id,
      logic: this.worker(id),
      ...(restart && { restart }),
    }));
  }
}

/** A supervisor of workers on a simulated clock. */
export function startWorkers(
  strategy: Strategy,
  options: {
    readonly names?: string;
    readonly restart?: Restart;
    readonly children?: readonly ChildSpec[];
    readonly intensity?: SupervisorSpec["intensity"];
    readonly trace?: Trace;
  } = {},
): WorkerTree {
  const { trace = new Trace(), names = "a b c", restart } = options;
  const clock = new VirtualClock();
  const tree = startTree(
    supervisor({
      id: "workers",
      strategy,
      children: options.children ?? trace.workers(names, restart),
      intensity: options.intensity ?? { restarts: 1, withinMs: 5_000 },
    }),
    { clock },
  );
  return Object.assign(tree, { trace, clock, child: childIn(tree) });
}

interface WorkerTree extends Tree {
  readonly trace: Trace;
  readonly clock: VirtualClock;
  readonly child: (path: string) => AnyRef;
}

/** Returns a function that finds the running actors of a tree by path. */
export function childIn({ root }: Tree): (path: string) => AnyRef {
  return (path) => {
    const ref = root.system.get(path) as AnyRef | undefined;
    if (!ref) throw new Error(`Nobody runs at ${path}`);
    return ref;
  };
}

/** The messages of an error and all its causes. */
export function causes(error: unknown): string[] {
  return error instanceof Error
    ? [error.message, ...causes(error.cause)]
    : error === undefined
    ? []
    : [String(error)];
}

/** The end of a tree: `stopped`, or the error's chain of messages. */
export function endOf(tree: Tree): Promise<"stopped" | string[]> {
  return tree.closed.then(() => "stopped" as const, causes);
}
