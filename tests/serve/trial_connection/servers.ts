/**
 * The nodes and handlers of the trial.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { serve } from "rookery/serve";
import type { Network } from "./network.ts";
import { notesOf, type Program } from "./program.ts";
import type { Trial } from "./trial.ts";

export function serversOf(
  { sim, clock, transport }: Trial,
  { board, identify, authorize, snapshot, entry }: Program,
  { listed, cut }: Network,
) {
  const store = new MemoryStore({ clock } as any), names: string[] = [];
  async function startHost(kind?: string, more = {}) {
    const address = `10.0.0.${names.length + 1}`,
      peers = listed.map(({ node }) => node.name);
    names.push(`web@${address}`);
    const node: any = await sim.settle(startNode<any>({
      name: names.at(-1),
      topologies: {},
      warnings: false,
      distribution: {
        cookie: "biscuit",
        connect: kind ? peers : [names[0], ...peers],
      },
      ...(kind !== "memory" && { durable: { store } }),
      ...more,
    } as any, sim.host(address)));
    const kept = {
      memory: { store: false },
      saved: { store: { everyMs: 1_000 }, idleMs: 20_000 },
    }[kind as string];
    if (kind) {
      node.host("board", board, { input: (key: string) => key, ...kept });
    }
    return node;
  }
  function listen(node: any, more = {}, hasLog = false, limits = {}) {
    const api = serve(node, {
      board: {
        events: ["edit", "hide", "leave", "finish", "export"],
        authorize,
        ...more,
        view: {
          snapshot,
          replies: { export: (kB: number) => notesOf(kB, 0) },
          emitted: { said: ({ n }: any) => ({ n }) },
          ...(hasLog && { logs: { chat: entry } }),
        },
      },
      clerk: {
        spawned: true,
        events: ["work"],
        authorize,
        view: {
          snapshot: () => ({}),
          replies: { work: (name: string) => name },
        },
      },
    } as any, {
      clock,
      ...(transport === "socket"
        ? { socket: true, socketHeaders: ["authorization"] }
        : { batches: transport === "batches" }),
      identify,
      limits,
      // The scenes cause errors on purpose, and check what clients see of them.
      onError() {},
    } as any);
    const unlist = () =>
      void (listed.includes(server) &&
        listed.splice(listed.indexOf(server), 1));
    const exit =
      () => (unlist(),
        server.isUp = false,
        cut((line) => line.server === server),
        api.close());
    const server: any = { node, api, isUp: true, unlist, exit };
    return listed.push(server), server;
  }
  return { startHost, listen };
}
