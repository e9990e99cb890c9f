/**
 * A host of saved lots for keyed_rows_test.ts, and their module for `durable check`. The `deno.json` that runs it decides
 * which release it uses.
 *
 * Its arguments are a SQLite file, a name that new lots remember, and calls such as `read:1`. It prints their results as
 * JSON, and stops.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { type Node, startNode } from "rookery";
import { assign, createMachine } from "xstate";

const [store, run, ...calls] = Deno.args;

const lot = createMachine({
  context: { run, bids: 0 },
  on: {
    read: { actions: ({ context, event }) => event.reply(context.run) },
    bid: { actions: assign({ bids: ({ context }) => context.bids + 1 }) },
  },
  initial: "draft",
  states: {
    draft: { on: { open: "open" } },
    open: { after: { 3_000: "sold" } },
    sold: {},
  },
});

export function host(node: Pick<Node, "host">): void {
  node.host("lot", lot, { store: { everyMs: 100 } });
}

if (import.meta.main) {
  // deno-lint-ignore no-explicit-any
  const node = await startNode<any>({
    topologies: {},
    durable: { store: store! },
  });
  host(node);
  const results: unknown[] = [];
  for (const [type, key] of calls.map((call) => call.split(":"))) {
    if (type === "list") {
      const { actors } = await node.list("lot");
      results.push(actors.map(({ key, state }) => `${key} ${state}`).sort());
    } else if (type === "sale") {
      const isSold = () => node.count("lot", { state: "sold" });
      for (let left = 600; left > 0 && !await isSold(); left--) await sleep(50);
    } else {
      const answer = await node.actor("lot", key!).ask({ type: type! });
      if (type === "read") results.push(answer);
    }
  }
  await node.stop();
  console.log(JSON.stringify(results));
}
