/**
 * The program whose actors are in the files of this folder. They keep objects that have lost getters or large fields. It
 * runs on 0.14.0 and later releases.
 *
 * Don't change its machine: that would test a migration of a machine instead of one of Rookery.
 *
 * @module
 */
import { startNode } from "rookery";
import { assign, createMachine } from "xstate";
import { worldAt } from "../bank.ts";

const archive = createMachine({
  context: { kept: undefined },
  on: { keep: { actions: assign({ kept: ({ event }) => event.value }) } },
});

export const types = ["archive", "savedArchive"];

export async function startArchive(store: string, dateMs: number) {
  const settings = { topologies: {}, warnings: false, durable: { store } };
  const node = await startNode(settings, worldAt(dateMs));
  node.host("archive", archive);
  node.host("savedArchive", archive, { store: { everyMs: 100 } });
  return node;
}
