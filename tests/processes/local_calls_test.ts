/**
 * Calls within one node wait for no timer and no queue, however many there are and however long they take.
 *
 * @module
 */
import assert from "node:assert/strict";
import { nodeOf, type Reply, reply, startNode } from "rookery";
import { createMachine, emit, fromPromise, sendTo } from "xstate";
import { pair } from "../support/typed_pair.ts";

const alone = { topologies: {}, warnings: false };
const types = {
  events: {} as { type: "charge" | "buy"; reply: Reply<boolean> },
};
const bank = createMachine({
  types,
  on: { charge: { actions: reply(() => true) } },
});
const asking = (type: string) =>
  fromPromise(({ self }) => nodeOf(self).actor("bank").ask({ type }));
const nextTurn = () => new Promise((resolve) => setTimeout(resolve, 0));

Deno.test("a local answer arrives before `after`, even if the program computes for longer", async () => {
  await using node = await startNode(alone);
  let paid = 0;
  node.spawn("bank", bank);
  const buyer = createMachine({
    initial: "paying",
    states: {
      paying: {
        invoke: { src: asking("charge"), onDone: "paid" },
        after: { 50: "gaveUp" },
      },
      paid: { entry: () => paid++ },
      gaveUp: {},
    },
  });
  for (let id = 0; id < 150; id++) {
    node.spawn(`buyer-${id}`, buyer);
    const untilMs = performance.now() + 2;
    while (performance.now() < untilMs);
  }
  await nextTurn();
  assert.equal(paid, 150);
});

Deno.test("a machine gets 1,200 answers or refusals while the clock stands still", async () => {
  await using nodes = await pair();
  nodes.a.spawn("bank", bank);
  for (const type of ["charge", "unknown"]) {
    let answers = 0;
    const again = {
      guard: () => ++answers < 1_200,
      target: "asking",
      reenter: true,
    };
    const next = [again, { target: "idle" }];
    const invoke = { src: asking(type), onDone: next, onError: next };
    nodes.a.spawn(
      type,
      createMachine({
        initial: "asking",
        states: { asking: { invoke }, idle: {} },
      }),
    );
    await nextTurn();
    assert.equal(answers, 1_200);
  }
});

Deno.test("a listener keeps up with a long loop that awaits only promises", async () => {
  await using node = await startNode(alone);
  const table = node.spawn(
    "table",
    createMachine({ on: { row: { actions: emit({ type: "stored" }) } } }),
  );
  let received = 0;
  table.on("stored", () => received++);
  await table.snapshot();
  for await (const _ of Array(6_000)) table.send({ type: "row" });
  await nextTurn();
  assert.equal(received, 6_000);
});

Deno.test("stop() doesn't overtake send() in a long chain", async () => {
  await using node = await startNode(alone);
  let flushed = 0;
  const flush = (): void => {
    const next = stages[++flushed];
    next?.send({ type: "flush" });
    next?.stop();
  };
  const stage = createMachine({ on: { flush: { actions: flush } } });
  const stages = Array.from(
    { length: 120 },
    (_, id) => node.spawn(`stage-${id}`, stage),
  );
  stages[0]!.send({ type: "flush" });
  assert.equal(flushed, 120);
});

Deno.test("timers run beside an endless exchange between two actors, also behind a long chain", async () => {
  const crashes: string[] = [], length = 110;
  await using node = await startNode(alone, undefined, (event) => {
    if (event.type === "actor_crashed") crashes.push(event.reason);
  });
  let hops = 0, isOver = false;
  for (let id = 1; id <= length; id++) {
    const { ref } = node.actor(`link-${id < length ? id + 1 : id - 1}`);
    node.spawn(
      `link-${id}`,
      createMachine({
        on: {
          token: {
            guard: () => ++hops < 300_000 && !isOver,
            actions: sendTo(ref, { type: "token" }),
          },
        },
      }),
    );
  }
  node.actor("link-1").send({ type: "token" });
  await new Promise((end) => setTimeout(end, 0));
  isOver = true;
  assert(hops > length && hops < 300_000, `${hops}`);
  assert.deepEqual(crashes, []);
});

Deno.test("the error code of a nested call becomes that of the outer call", async () => {
  await using nodes = await pair();
  const { a, b, failure } = nodes;
  const charge = () =>
    a.actor("bank").ask({ type: "charge" }, { timeoutMs: 10 });
  a.spawn(
    "shop",
    createMachine({ types, on: { buy: { actions: reply(charge) } } }),
  );
  const { code, message } = await failure(b.actor("shop").ask({ type: "buy" }));
  assert.equal(code, "noproc");
  assert.match(message, /^bank is not running/);
});

Deno.test("the timeout of waitFor names its option", async () => {
  await using nodes = await pair();
  const waiting = nodes.a.spawn("bank", bank).waitFor(() => false);
  assert.match((await nodes.failure(waiting)).message, /pass timeoutMs/);
});
