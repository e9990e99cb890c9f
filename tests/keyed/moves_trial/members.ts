/**
 * The machine of the keys in `society.ts`, and the records by which their steps are judged.
 *
 * Each event has a unique `op`. It must arrive once, and if it has a `from` and an `n`, in the order of that sender.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { reply } from "rookery";
import { effectId, refTo } from "rookery/durable";
import * as x from "xstate";
import type { Cluster } from "./cluster.ts";

/** The key whose state may become one that can't move. */
export const ODD = "left/odd";

class Socket {}

export const partsOf = (id: string) => id.split("/") as [string, string];

export class Records {
  /** The events that were sent, and haven't arrived. */
  readonly owed = new Set<string>();
  /** For each key, the number of its events, and the node that has processed the last one. */
  readonly counts = new Map<string, number>();
  readonly holders = new Map<string, any>();
  /** Whether the node of `ODD` has begun to stop. */
  mayOddBeLost = false;
  readonly #cluster: Cluster;
  readonly #drainMs: number;
  readonly #arrived = new Set<string>();
  /** The last `n` for each sender and recipient. */
  readonly #orders = new Map<string, number>();
  readonly #effectIds = new Map<string, string>();

  constructor(cluster: Cluster, drainMs: number) {
    this.#cluster = cluster;
    this.#drainMs = drainMs;
  }

  owe(op: string): string {
    this.owed.add(op);
    return op;
  }

  arrives(to: string, { op, from, n }: any): void {
    const cluster = this.#cluster;
    cluster.expect(
      !this.#arrived.has(op),
      "invisible",
      `${to} processes ${op} twice`,
    );
    this.#arrived.add(op);
    this.owed.delete(op);
    if (from === undefined) return;
    const last = this.#orders.get(`${from} ${to}`) ?? 0;
    cluster.expect(
      n > last,
      "invisible",
      `${to} gets event ${n} of ${from} after ${last}`,
    );
    this.#orders.set(`${from} ${to}`, n);
  }

  /** A key must have the state that its last step has left, on whichever node. */
  steps(node: any, { id, count }: any, event: any): void {
    const expected = this.counts.get(id) ?? 0;
    this.#cluster.expect(
      count === expected || id === ODD && this.mayOddBeLost,
      "invisible",
      `${id} on ${node.name} has processed ${count} events, not ${expected}`,
    );
    this.counts.set(id, count + 1);
    this.holders.set(id, node);
    this.arrives(id, event);
  }

  /** Only a promise that never ends may restart, late in a drain, and with its effect id. */
  begins(node: any, { input: { op }, self }: any, isEndless: boolean): void {
    const cluster = this.#cluster, id = effectId(self);
    const known = this.#effectIds.get(op);
    const isLate = cluster.stopAgesMs.some((ms) => ms >= this.#drainMs / 2);
    cluster.expect(
      !known || isEndless && isLate,
      "answers",
      `the promise of ${op} restarts on ${node.name}`,
    );
    cluster.expect(
      (known ?? id) === id,
      "invisible",
      `${op} has another effectId`,
    );
    this.#effectIds.set(op, id);
  }
}

/** The machine of the durable actor and of the named one. */
export function recorder(name: string, records: Records): any {
  return x.createMachine({
    on: { note: { actions: ({ event }) => records.arrives(name, event) } },
  });
}

export function memberOn(
  node: any,
  version: string,
  cluster: Cluster,
  records: Records,
): any {
  const owe = (op: string) => records.owe(op), audit = node.actor("audit").ref;
  const step = (...actions: any[]) => ({
    actions: [
      ({ context, event }: any) => records.steps(node, context, event),
      x.assign({ count: ({ context }: any) => context.count + 1 }),
      ...actions,
    ],
  });
  const actors = {
    pay: x.fromPromise(async (given: any) => {
      const { op, to, ms, answer } = given.input;
      records.begins(node, given, false);
      await cluster.sleep(ms);
      await node.actor(...partsOf(to)).ask({
        type: "note",
        op: owe(`${op} credit`),
      });
      answer(op);
    }),
    watch: x.fromPromise((given: any) => {
      records.begins(node, given, true);
      return new Promise(() => {});
    }),
  };
  const spawn = (src: string) =>
    x.spawnChild(src, {
      id: ({ event }: any) => event.op,
      input: ({ event: { op, to, ms, reply } }: any) => ({
        op,
        to,
        ms,
        answer: reply,
      }),
    } as any);
  const keepReply = x.assign(({ context: { waiting }, event }: any) => ({
    waiting: [...waiting, { op: event.op, answer: event.reply }],
  }));
  const tell = x.enqueueActions(({ context, event, enqueue }: any) => {
    const { op, to, left } = event, { id: from, count: n } = context;
    const targets = {
      key: refTo(...partsOf(to)),
      durable: refTo("ledger", "main"),
      named: audit,
    };
    for (const [kind, ref] of Object.entries(targets)) {
      enqueue.sendTo(ref, { type: "note", op: owe(`${op} ${kind}`), from, n });
    }
    if (left === 0) return;
    enqueue.raise(
      { type: "tell", op: owe(`${op}+`), to, left: left - 1 },
      { delay: 7 },
    );
  });
  const on = {
    note: step(),
    // Replies at once, perhaps at length.
    echo: step(reply(({ event }: any) => event.op.padEnd(event.size) as never)),
    // Asks another key from a promise, which then replies.
    pay: step(spawn("pay")),
    // Works for ever.
    watch: step(spawn("watch")),
    // Keeps the reply until another key, which gets `take`, has sent `answer`.
    buy: step(
      keepReply,
      x.sendTo(
        ({ event }: any) => refTo(...partsOf(event.to)),
        ({ event: { op }, self }: any) => ({
          type: "take",
          op: owe(`${op} take`),
          of: op,
          back: self,
        }),
      ),
    ),
    take: step(x.sendTo(
      ({ event }: any) => event.back,
      ({ event: { of } }: any) => ({
        type: "answer",
        op: owe(`${of} taken`),
        of,
      }),
      { delay: 50 },
    )),
    // Keeps the reply until a timer sends `answer`.
    poll: step(
      keepReply,
      x.raise(
        ({ event: { op } }: any) => ({
          type: "answer",
          op: owe(`${op} due`),
          of: op,
        }),
        { delay: ({ event }: any) => event.ms },
      ),
    ),
    answer: step(
      ({ context, event }: any) =>
        context.waiting.find(({ op }: any) => op === event.of).answer(event.of),
      x.assign(({ context, event }: any) => ({
        waiting: context.waiting.filter(({ op }: any) => op !== event.of),
      })),
    ),
    // Sends series of events to a key, a durable actor and a named one.
    tell: step(tell),
    // Makes the state one that can't move.
    spoil: step(x.assign({ socket: () => new Socket() })),
    "xstate.done.actor.*": {
      actions: x.stopChild(({ event }: any) => event.actorId),
    },
    "xstate.error.actor.*": {
      actions: ({ event }: any) =>
        cluster.expect(false, "answers", `a promise fails: ${event.error}`),
    },
  };
  const context = ({ input }: any) => ({ id: input, count: 0, waiting: [] });
  return x.createMachine({ version, context, on } as any, { actors });
}
