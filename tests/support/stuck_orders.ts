/**
 * Orders that can wait for everything that a durable actor can wait for.
 *
 * @module
 */
import { type Node, reply } from "rookery";
import { type Append, MemoryStore, type StoredActor } from "rookery/durable";
import { type AnyStateMachine, fromPromise, setup } from "xstate";

export interface Bank {
  isOpen: boolean;
}

export function stuckOrder(bank: Bank): AnyStateMachine {
  return setup({
    actors: {
      charge: fromPromise(() =>
        bank.isOpen
          ? Promise.resolve()
          : Promise.reject(new Error("no <b>bank</b>"))
      ),
      print: fromPromise(() => new Promise(() => {})),
    },
    delays: { cooling: 3 * 86_400_000 },
  }).createMachine({
    id: "order",
    initial: "open",
    states: {
      open: {
        on: {
          pay: "paying",
          print: "printing",
          cool: "cooling",
          quote: { actions: reply(() => ({ cents: 4711 }) as never) },
        },
      },
      paying: { invoke: { src: "charge", onDone: "paid" } },
      printing: { invoke: { src: "print", onDone: "open" } },
      cooling: { after: { cooling: "open" }, on: { pay: "paying" } },
      paid: { type: "final" },
    },
  });
}

/** Hosts them. One is printed at a time, and charging is tried three times, with pauses of up to an hour. */
export function hostOrders(
  node: Pick<Node, "host">,
  bank: Bank = { isOpen: false },
): void {
  node.host("order", stuckOrder(bank), {
    work: {
      charge: { attempts: 3, pauseMs: 3_600_000 },
      print: { concurrency: 1 },
    },
  });
}

export class BreakableStore extends MemoryStore {
  isBroken = false;

  override load(id: string): Promise<StoredActor | undefined> {
    return this.isBroken
      ? Promise.reject(new Error("disk on fire"))
      : super.load(id);
  }

  override append(batch: readonly Append[]): Promise<readonly boolean[]> {
    return this.isBroken
      ? Promise.reject(new Error("disk on fire"))
      : super.append(batch);
  }

  /** Stores a copy of an open order as a version 1 with the state `draft` would have. */
  async addMisfit(id: string, openId: string): Promise<void> {
    const record = JSON.parse((await this.load(openId))!.state);
    record.machine.snapshot.value = "draft";
    record.bookkeeping.version = "1";
    await this.append([{
      id,
      seq: 0,
      state: JSON.stringify(record),
      status: "active",
      value: "draft",
      dueAtMs: null,
      writer: "old@host",
      commit: undefined,
      steps: [],
    }]);
  }
}
