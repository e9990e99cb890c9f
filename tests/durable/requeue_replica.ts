/**
 * A replica whose functions fail once against a service. Arguments: the store, a file for the calls, and the rate per second.
 *
 * @module
 */
import { appendFileSync } from "node:fs";
import { startNode } from "rookery";
import { fromSteps } from "rookery/durable";

const [store, file, count] = Deno.args as [string, string, string];

const job = fromSteps<void, string>(async ({ input: key, step }) => {
  const call = (name: string): void =>
    appendFileSync(
      file,
      `${JSON.stringify({ name, key, atMs: Date.now(), pid: Deno.pid })}\n`,
    );
  await Promise.all([
    step("charge", ({ attempt }) => {
      call("charge");
      if (attempt === 1) throw new Error("503");
    }),
    step("reserve", () => call("reserve")).then(() => call("reserved")),
  ]);
});

const node = await startNode({
  topologies: {},
  warnings: false,
  durable: { store, lease_ms: 5_000 },
});
const rate = { count: Number(count), perMs: 1_000 };
node.host("job", job, {
  work: { job: { attempts: 3, retryAfter: () => 3_000, rate, requeue: true } },
});
console.log("ready");
