/**
 * What replicas write down for the checks: a file for each process, with a line of JSON for each entry.
 *
 * @module
 */
import { openSync, readdirSync, readFileSync, writeSync } from "node:fs";

/** A call of a replica to Rookery. Its `id` is also that of the event, the job or the transfer. */
export interface Call {
  readonly kind:
    | "ask"
    /** An `ask` that several replicas make with the same request id. */
    | "shared_ask"
    | "send"
    | "enqueue"
    /** An `enqueue` in a transaction, which may be rolled back. */
    | "transaction"
    | "schedule"
    | "job"
    | "create"
    | "list"
    | "result"
    | "delete";
  readonly id: string;
  readonly account?: number;
  readonly payee?: number;
  readonly cents?: number;
}

export interface Work {
  readonly name: "screen" | "notify" | "long";
  readonly effectId: string;
  /** Differs for each run. */
  readonly run: string;
  readonly transfer?: string;
  readonly key?: number;
}

export type Ending = "done" | "failed" | "aborted";

export interface Account {
  readonly cents: number;
  /** The ids of the events that it has processed, in order. */
  readonly ids: readonly string[];
}

/** The state of the bank at the end. */
export interface Audit {
  readonly accounts: readonly Account[];
  /** When the schedule's events were processed. */
  readonly ticks: readonly number[];
  /** The keys of all transfers. */
  readonly transfers: readonly string[];
}

export type Fact =
  | { type: "call" } & Call
  | { type: "answer"; calledAtMs: number; value: unknown } & Call
  | { type: "failure"; code: string; message: string } & Call
  | { type: "start" } & Work
  | { type: "end"; run: string; ending: Ending }
  | { type: "action"; transfer: string }
  | { type: "seen"; account: number; count: number; last: string | undefined }
  | { type: "subscription_ended"; message: string }
  /** The process didn't run for so long. */
  | { type: "stall"; ms: number }
  | {
    type: "event";
    event: { readonly type: string; readonly reason?: unknown };
  }
  | { type: "audit" } & Audit;

export type Entry<Type extends Fact["type"] = Fact["type"]> =
  & Extract<Fact, { type: Type }>
  & { readonly atMs: number; readonly replica: string };

export type Write = (fact: Fact) => void;

/** Writes synchronously, so that `kill -9` loses no entry. */
export function logWriter(
  folder: string,
  replica: string,
  nowMs: () => number,
): Write {
  const file = openSync(`${folder}/${replica}.log`, "a");
  return (fact) =>
    writeSync(file, `${JSON.stringify({ atMs: nowMs(), replica, ...fact })}\n`);
}

/** The entries of all replicas, in the order of time. */
export class Log {
  readonly #entries: readonly Entry[];

  constructor(folder: string) {
    this.#entries = readdirSync(folder).filter((name) => name.endsWith(".log"))
      .flatMap((name) =>
        readFileSync(`${folder}/${name}`, "utf8").split("\n").slice(0, -1)
      )
      .map((line): Entry => JSON.parse(line))
      .sort((a, b) => a.atMs - b.atMs);
  }

  of<Type extends Fact["type"]>(type: Type): Entry<Type>[] {
    return this.#entries.filter((entry) => entry.type === type) as Entry<
      Type
    >[];
  }

  calls(...kinds: Call["kind"][]): Entry<"call">[] {
    return this.of("call").filter(({ kind }) => kinds.includes(kind));
  }

  answers(...kinds: Call["kind"][]): Entry<"answer">[] {
    return this.of("answer").filter(({ kind }) => kinds.includes(kind));
  }

  events(type: string): Entry<"event">[] {
    return this.of("event").filter(({ event }) => event.type === type);
  }
}
