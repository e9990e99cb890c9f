/**
 * One replica of the application. With `DATABASE_URL`, start as many as you like.
 *
 * @module
 */
import process from "node:process";
import { type ByKey, startNode } from "rookery";
import { fromPromise, setup } from "xstate";
import { Declined, expense } from "./expense.ts";

const print = fromPromise(async (): Promise<void> => {
  console.log(await node.count("expense", { state: "waiting" }), "wait");
});
const report = setup({ actors: { print } }).createMachine({
  initial: "idle",
  states: {
    idle: { on: { run: "printing" } },
    printing: { invoke: { src: "print", onDone: "idle" } },
  },
});

export interface Actors {
  expense: ByKey<typeof expense, { manager: string; employee: string }>;
  report: ByKey<typeof report>;
}

export const node = await startNode<Actors>({
  topologies: {},
  durable: { store: process.env.DATABASE_URL ?? "expenses.db" },
});
node.host("expense", expense, {
  requireCreate: true,
  deleteDoneAfterMs: 365 * 24 * 3_600_000,
  forgetDeletedAfterMs: 7 * 24 * 3_600_000,
  index: {
    manager: ({ context }) => context.manager,
    employee: ({ context }) => context.employee,
  },
  work: {
    pay: {
      attempts: 5,
      retryIf: (error) => !(error instanceof Declined),
      timeoutMs: 30_000,
      concurrency: 20,
      rate: { count: 5, perMs: 1_000 },
    },
  },
});
node.host("report", report);
const monthly = { cron: "0 0 1 * *", zone: "Europe/Berlin" };
await node.actor("report", "all").schedule("monthly", monthly, { type: "run" });
