import assert from "node:assert/strict";
import { fromTransition } from "xstate";
import { startNode } from "rookery";
import { type Actors, counter } from "./actors.ts";

Deno.test("an ordinary machine answers through a typed handle", async () => {
  await using node = await startNode<Actors>({
    name: "a@127.0.0.1",
    topologies: {},
  });
  const actor = node.spawn("counter", counter);
  actor.send({ type: "add", n: 5 });
  assert.equal(await actor.ask({ type: "get" }), 5);
  assert.equal(await node.actor("counter").ask({ type: "get" }), 5);
  const { context } = await actor.ask({ type: "add", n: 1 });
  assert.equal(context.count, 6);
  assert.deepEqual((await actor.snapshot()).context, { count: 6 });
});

Deno.test("a request with a signal gets its reply, unless the signal aborts first", async () => {
  await using node = await startNode<Actors>({
    name: "a@127.0.0.1",
    topologies: {},
  });
  const actor = node.spawn("counter", counter);
  const { signal } = new AbortController();
  const options = { signal, timeoutMs: 60_000 };
  assert.equal(await actor.ask({ type: "get" }, options), 0);
  const asking = node.actor("jobs")
    .ask(
      { type: "square", n: 1 },
      { signal: AbortSignal.timeout(1), timeoutMs: 60_000 },
    );
  await assert.rejects(asking, { name: "TimeoutError" });
});

Deno.test("a schema may return the same event each time", async () => {
  await using node = await startNode<Actors>({
    name: "a@127.0.0.1",
    topologies: {},
  });
  const value = Object.freeze({ type: "get" });
  const accepts = {
    "~standard": { version: 1, vendor: "test", validate: () => ({ value }) },
  } as const;
  const actor = node.spawn("counter", counter, { accepts: accepts as never });
  assert.equal(await actor.ask({ type: "get" }), 0);
  assert.equal(await actor.ask({ type: "get" }), 0);
});

Deno.test("an event that is no request lists no `reply`, and printing the event is no promise to answer", async () => {
  await using node = await startNode({ name: "a@127.0.0.1", topologies: {} });
  const seen: string[][] = [];
  node.spawn(
    "quiet",
    fromTransition((count: number, event: { type: string }) => {
      seen.push(Object.keys(event));
      JSON.stringify(event);
      return count + 1;
    }, 0),
  );
  const { context } = await node.actor("quiet").ask({ type: "look" });
  assert.equal(context, 1);
  assert.deepEqual(seen, [["type"]]);
});

Deno.test("a reply that comes after the caller got a snapshot is an error", async () => {
  await using node = await startNode({ name: "a@127.0.0.1", topologies: {} });
  const events: { type: string; reply?: (answer: number) => void }[] = [];
  const late = fromTransition((count: number, event: typeof events[0]) => {
    events.push(event);
    return count + 1;
  }, 0);
  node.spawn("late", late);
  await node.actor("late").ask({ type: "add" });
  JSON.stringify(events);
  assert.throws(() => events[0]!.reply!(5), /const \{ reply \} = event/);
});
