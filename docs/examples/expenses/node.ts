/**
 * One replica of the application. With `DATABASE_URL`, start as many as you like.
 *
 * @module
 */
import process from "node:process";
import { type ByKey, startNode } from "rookery";
import { expense } from "./expense.ts";

export interface Actors {
  expense: ByKey<typeof expense>;
}

export const node = await startNode<Actors>({
  topologies: {},
  durable: { store: process.env.DATABASE_URL ?? "expenses.db" },
});
node.host("expense", expense, { requireCreate: true });
