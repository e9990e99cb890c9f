/**
 * The part of the model of logs that checks `pipedBy` and `untilEnd`. It compares each loop with the questions that the
 * machine has noted in its stored states, and knows nothing of the records of runs.
 *
 * @module
 */
import { logOf } from "rookery/durable";
import type { AnyActorRef } from "xstate";
import { LogReader, Readers } from "../../src/durable/logs/reader.ts";
import type { ModelCluster } from "./model_cluster.ts";

/** What the machine notes. One without an end was stopped by the next question, or is still being answered. */
export interface Question {
  readonly id: string;
  readonly end?: "done" | "failed" | "cancelled";
  /** The entries of the attempt that has succeeded. */
  readonly tokens?: readonly string[];
}

interface Loop {
  readonly id: string;
  /** How many appends were stored when it began, when it first got something, and when it ended. */
  readonly from: number;
  until?: number;
  to?: number;
  /** All entries, and those since the last `isFirst`. */
  readonly all: string[];
  tokens: string[];
  end?: string;
  isAlive(): boolean;
}

export class RunWatch {
  readonly #cluster: ModelCluster;
  readonly #loops: Loop[] = [];
  readonly #readers = new Readers();
  #attempts = 0;

  constructor(cluster: ModelCluster) {
    this.#cluster = cluster;
  }

  /** The work. It has up to four entries, and sometimes fails after them. */
  async reply(self: AnyActorRef, question: string) {
    const cluster = this.#cluster, attempt = ++this.#attempts;
    const tokens = Array.from(
      { length: cluster.below(5) },
      (_, at) => `${question}:${attempt}:${at}`,
    );
    await cluster.wait(cluster.below(200));
    await logOf(self, "reply").pipe(async function* () {
      for (const token of tokens) {
        await cluster.wait(cluster.below(300));
        yield token;
      }
    }());
    if (cluster.happens(0.3)) throw new Error("The model has failed");
    return { tokens };
  }

  /** Starts a loop on any node. Some are slow. */
  follow(id: string): void {
    const cluster = this.#cluster, { clock, accepted } = cluster;
    const node = cluster.anyNode(),
      pauseMs = cluster.below(2) * cluster.below(500);
    if (!node) return;
    const log = new LogReader<string>(id, "reply", {
      clock,
      references: undefined as never,
      source: () => node.replica.access.logs!,
      readers: this.#readers,
    });
    const isAlive = () => cluster.nodes.includes(node);
    const loop: Loop = {
      id,
      from: accepted.length,
      all: [],
      tokens: [],
      isAlive,
    };
    this.#loops.push(loop);
    void (async () => {
      for await (const { value, isFirst } of log.follow({ untilEnd: true })) {
        loop.until ??= accepted.length;
        loop.all.push(value);
        loop.tokens = isFirst ? [value] : [...loop.tokens, value];
        await cluster.wait(pauseMs);
      }
      return "done";
    })().catch((error) => error.code ?? String(error)).then((end) => {
      loop.end = end;
      loop.until ??= accepted.length;
      loop.to = accepted.length;
    });
  }

  /** Call it once all work has ended. */
  check(): void {
    for (const loop of this.#loops) {
      const problem = loop.end
        ? !this.#isExplained(loop) && `ended as ${loop.end} after [${loop.all}]`
        : loop.isAlive() && "hangs";
      if (problem) this.#cluster.wrong.push(`${loop.id}: a loop ${problem}`);
    }
    this.#readers.close();
  }

  /** Whether the loop has followed a question that was the latest when it began, and has ended as that did. */
  #isExplained({ id, from, until, to, all, tokens, end }: Loop): boolean {
    const states = this.#cluster.accepted.slice(0, to).flatMap((append, at) => {
      if (append.id !== id) return [];
      const questions: Question[] | undefined = JSON.parse(append.state).machine
        ?.snapshot?.context.questions;
      return [{ at, questions, isParked: append.status === "parked" }];
    });
    const begin = Math.max(0, states.findLastIndex(({ at }) => at < from));
    const isBefore = !states.some(({ at, questions }) =>
      at < from && questions?.length
    );
    if (end === "norun") return isBefore && all.length === 0;
    if (
      !tokens.every((token, at) => token === tokens[0]!.replace(/0$/, `${at}`))
    ) return false;
    return states.some(({ at }, index) => {
      if (index < begin || at >= until!) return false;
      // After a deletion, the latest question is still that of the deleted actor.
      const asked = states.slice(0, index + 1).findLast(({ questions }) =>
        questions?.length
      );
      const question = asked?.questions?.at(-1)?.id;
      if (
        !question || !all.every((token) => token.startsWith(`${question}:`))
      ) return false;
      const later = states.slice(states.indexOf(asked));
      const list = later.findLast(({ questions }) =>
        questions?.some(({ id }) => id === question)
      )!.questions!;
      const own = list.find(({ id }) => id === question)!,
        isLatest = own === list.at(-1);
      const isDeleted = later.some(({ questions }) => !questions);
      switch (end) {
        case "done":
          return own.end === "done" && `${own.tokens}` === `${tokens}`;
        case "failed":
          return own.end === "failed";
        case "cancelled":
          return own.end ? own.end === "cancelled" : !isLatest;
        case "deleted":
          return isDeleted;
        case "parked":
          return later.some(({ isParked }) => isParked);
        case "replaced":
          return !isLatest || isDeleted ||
            own.tokens?.length === 0 && all.length > 0;
        default:
          return false;
      }
    });
  }
}
