/**
 * A function with a race, a refund and parallel steps, which prints each attempt. The arguments are the URL of a store and
 * what to do:
 *
 * - `die`: kills its own process in the last step.
 * - `finish`: continues the function, and prints its result.
 * - `fail`: prints how functions end that throw at once, after a compensation, after a timer, and by mistake.
 * - `delete`: deletes a function with a branch that nobody awaits yet, and then leaves a rejection of its own unhandled.
 *
 * @module
 */
import { writeSync } from "node:fs";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { startNode } from "rookery";
import { fromSteps } from "rookery/durable";

const [store, task] = process.argv.slice(2) as [string, string];
const print = (line: string) => void writeSync(1, `${line}\n`);
const booked = Promise.withResolvers<void>(),
  started = Promise.withResolvers<void>();

const trip = fromSteps(async ({ step }) => {
  const perform = (name: string, work: () => unknown = () => {}) =>
    step(name, async ({ id }) => (print(`${name} ${id}`), await work(), name));
  const slow = perform("slow", () => booked.promise);
  const winner = await Promise.race([slow, perform("fast")]);
  await perform(`book-${winner}`, booked.resolve);
  await slow;
  await perform("card", () => Promise.reject(new Error("declined"))).catch(() =>
    perform("refund")
  );
  await perform(
    "mail",
    () =>
      task === "die" && process.kill(process.pid, "SIGKILL") &&
      new Promise(() => {}),
  );
  return winner;
});

const branched = fromSteps(async ({ step }) => {
  const never = () => (started.resolve(), new Promise(() => {}));
  const branch = (async () => await step("beside", never))();
  try {
    await step("first", never);
    await branch;
  } finally {
    print("unwound");
  }
});

const failing = fromSteps<void, string>(async ({ input: way, step }) => {
  if (way === "at once") throw new Error("sold out");
  await step("pay", () => Promise.reject(new Error("declined")))
    .catch(() => step("void", () => sleep(1)));
  if (way === "after a timer") await sleep(1);
  throw way === "by mistake" ? new TypeError("bug") : new Error("refunded");
});

const node = await startNode({
  topologies: {},
  durable: { store, lease_ms: 60_000 },
});
const options = { timeoutMs: 120_000 };
node.host("trip", trip);
node.host("branched", branched);
node.host("failing", failing, { work: { failing: { attempts: 1 } } });
if (task === "fail") {
  for (
    const way of ["at once", "after a step", "after a timer", "by mistake"]
  ) {
    const actor = node.actor("failing", way);
    await actor.create(way, options);
    await actor.result(options)
      .catch((error) => print(error.code ?? error.message));
  }
  await node.stop();
} else if (task === "delete") {
  const actor = node.actor("branched", "1");
  await actor.create(undefined, options);
  await started.promise;
  await actor.delete(options);
  await node.stop();
  await sleep(0);
  print("alive");
  void Promise.reject(new Error("the program's own"));
} else {
  await node.actor("trip", "1").create(undefined, options);
  print(`result ${await node.actor("trip", "1").result(options)}`);
  await node.stop();
}
