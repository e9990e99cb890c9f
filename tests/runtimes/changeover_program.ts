/**
 * A node that publishes numbered events and adds to durable counters, until it gets a line of input. It prints a `Line` as JSON for
 * each thing that happens. Its argument is its `Options` as JSON.
 *
 * @module
 */
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { defineOverlay, type NodeSettings, startNode } from "rookery";
import { assign, createMachine } from "xstate";
import { patienceMs } from "../support/netns_process.ts";

export interface Options {
  /** Differs for each process. */
  readonly name: string;
  readonly settings: NodeSettings;
}

export type Line =
  | { readonly type: "started"; readonly isDeno: boolean }
  | { readonly type: "heard"; readonly from: string; readonly n: number }
  | { readonly type: "added"; readonly key: string; readonly count: number }
  | { readonly type: "stopped"; readonly published: number };

const { name, settings }: Options = JSON.parse(process.argv[2]!);
const print = (line: Line): void => console.log(JSON.stringify(line));

const counter = createMachine({
  context: { count: 0 },
  on: {
    add: { actions: assign({ count: ({ context }) => context.count + 1 }) },
  },
});

const node = await startNode(settings);
node.host("counter", counter);
const town = defineOverlay<{ type: "tick"; from: string; n: number }>("town")
  .via(node);
town.on("tick", ({ from, n }) => print({ type: "heard", from, n }));
print({ type: "started", isDeno: "Deno" in globalThis });

let isOver = false, published = 0;
process.stdin.on("end", () => isOver = true).on("data", () => isOver = true);
while (!isOver) {
  town.publish({ type: "tick", from: name, n: ++published });
  const key = `${published % 4}`;
  const { context } = await node.actor("counter", key)
    .ask({ type: "add" }, { timeoutMs: patienceMs });
  print({ type: "added", key, count: (context as { count: number }).count });
  await sleep(200);
}
await town.flush();
await node.stop();
print({ type: "stopped", published });
// On Deno, the open input would keep the process running.
process.exit(0);
