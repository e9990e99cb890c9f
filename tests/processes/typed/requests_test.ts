import assert from "node:assert/strict";
import { runInNewContext } from "node:vm";
import { setFlagsFromString } from "node:v8";
import { fromCallback, fromPromise, fromTransition } from "xstate";
import * as v from "valibot";
import { ActorError, type Reply, startNode } from "rookery";

const start = () =>
  startNode({ name: "a@127.0.0.1", topologies: {}, warnings: false });

type Work = { type: "work"; reply: Reply<number> };

Deno.test("a snapshot that is too large to be sent is an error for its caller only", async () => {
  await using node = await start();
  const text = fromTransition(
    (_: string, { length }: { type: "fill"; length: number }) =>
      "x".repeat(length),
    "",
  );
  const actor = node.spawn("text", text);
  const failed = Promise.withResolvers<unknown>();
  const subscription = actor.subscribe({ error: failed.resolve });
  const large = { type: "fill", length: 32 * 1024 * 1024 } as const;
  await assert.rejects(actor.ask(large), RangeError);
  await assert.rejects(actor.snapshot(), RangeError);
  assert(await failed.promise instanceof RangeError);
  subscription.unsubscribe();
  const { context } = await actor.ask({ type: "fill", length: 3 });
  assert.equal(context, "xxx");
});

Deno.test("a caller learns of a crash whose error can't be sent", async () => {
  await using node = await start();
  const failing = fromTransition((): number => {
    throw Object.assign(new Error("no"), { details: "x".repeat(2 ** 25) });
  }, 0);
  const actor = node.spawn("failing", failing);
  const error = await actor.ask({ type: "work" }).catch((error) => error);
  assert(error instanceof ActorError);
  assert.equal(error.code, "exit");
  assert.match(String(error.cause), /Cannot send \d+ characters/);
});

Deno.test("an actor that reads `signal` late sees that the caller gave up", async () => {
  await using node = await start();
  const replies: Reply<number>[] = [];
  const logic = fromCallback<Work>(({ receive }) =>
    receive(({ reply }) => void replies.push(reply))
  );
  const actor = node.spawn("slow", logic);
  const asking = actor.ask({ type: "work" }, { timeoutMs: 1 });
  await assert.rejects(asking, { code: "timeout" });
  assert.equal(replies[0]!.signal!.aborted, true);
});

Deno.test("requests are answered also if their schema returns frozen events", async () => {
  await using node = await start();
  const logic = fromTransition((done: number, { reply }: Work) => {
    reply(done);
    return done + 1;
  }, 0);
  const accepts = v.pipe(
    v.object({ type: v.literal("work") }),
    v.transform((event) => Object.freeze(event)),
  );
  const actor = node.spawn("frozen", logic, { accepts });
  assert.equal(await actor.ask({ type: "work" }), 0);
});

Deno.test("cancelled requests make room for others", async () => {
  await using node = await start();
  const late = node.actor("late");
  for (let n = 0; n < 1_100; n++) {
    const stop = new AbortController();
    const asking = late.ask({ type: "add" }, { signal: stop.signal });
    stop.abort();
    await assert.rejects(asking, { name: "AbortError" });
  }
  const asking = late.ask({ type: "add" });
  node.spawn("late", fromTransition((count: number) => count + 1, 0));
  assert.equal((await asking).context, 1);
});

Deno.test("completed actors leave no memory behind", async () => {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  await using node = await start();
  const jobs: WeakRef<object>[] = [];
  // The last 1,024 still show their output.
  for (let n = 0; n < 1_100; n++) {
    const logic = fromPromise(() => Promise.resolve(n));
    jobs.push(new WeakRef(logic));
    const job = node.spawn(`job-${n}`, logic);
    const { output } = await job.waitFor(({ status }) => status === "done");
    assert.equal(output, n);
  }
  // A WeakRef keeps its target until the end of the turn that created or read it.
  await new Promise((resolve) => setTimeout(resolve));
  collect();
  const kept = jobs.filter((job) => job.deref() !== undefined);
  assert(kept.length <= 1_030, `${kept.length} are still there`);
});
