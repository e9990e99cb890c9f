/**
 * Fills an empty store through two nodes, and exits without stopping the second. Prints a request that a client sent to
 * each. See ../../README.md.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "rookery/client";
import { crashedAtMs, minuteMs, unusual } from "../bank.ts";
import { serveStudio, startStudio, types } from "./studio.ts";

const requests: Record<string, string> = {};

for (const [at, type] of types.entries()) {
  const node = await startStudio(
    Deno.args[0]!,
    type,
    crashedAtMs + at * minuteMs,
    () => new Promise(() => {}),
  );
  const board = (key: string) => node.actor(type, key);
  await board("unusual").ask({ type: "add", note: unusual });
  for (const id of ["first", "second"]) {
    await board("voted").ask({ type: "vote" }, { id });
  }
  await board("overdue").ask({ type: "lock", ms: 2 * minuteMs });
  await board("locked").ask({ type: "lock", ms: 60 * minuteMs });
  await board("printing").ask({ type: "print" });
  await board("closed").ask({ type: "close" });
  await board("deleted").ask({ type: "add", note: "old" });
  await board("waiting").ask({ type: "wait" }, { timeoutMs: 1_000 })
    .catch((error) => {
      if (error.code !== "timeout") throw error;
    });
  await board("deleted").delete();

  const api = serveStudio(node);
  const visited = connect("http://localhost/api", {
    async fetch(url, init) {
      const request = new Request(url, init);
      const body = await request.clone().text();
      if (body.includes("from a client")) {
        const { method, headers } = request;
        requests[type] = JSON.stringify([
          request.url,
          { method, headers: [...headers], body },
        ]);
      }
      return api(request);
    },
  }).actor(type, "visited");
  visited.subscribe({});
  await board("visited").waitFor(({ context }) => context.present.length > 0);
  await sleep(1_000);
  await visited.send({ type: "add", note: "from a client" });
  await sleep(2_000);
  if (type === "stopped") await node.stop();
}
console.log(JSON.stringify(requests, null, 2));
Deno.exit();
