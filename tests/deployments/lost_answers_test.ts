/**
 * The only node that can run an actor commits a message, and is lost before it answers. The repetition reaches a node that
 * can't load the actor, and so can't tell what became of the first attempt.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromHandlers } from "rookery";
import { SavingNodes } from "../keyed/saved/nodes.ts";

const counter = (version: string) =>
  fromHandlers({
    version,
    context: { count: 0 },
    handlers: { add: ({ context }) => ++context.count },
  });
const startOlder = (all: SavingNodes) =>
  all.saving(counter("1"), { store: undefined });
const startNewer = (all: SavingNodes) =>
  all.saving(counter("2"), {
    store: undefined,
    migrate(stored: any, version: string) {
      if (version !== "1") throw new Error(`Unknown version ${version}`);
      return stored;
    },
  });
const misfit = /option migrate/;

/** Returns a handle on the older node. The newer one has written the actor, and is lost with its next commit. */
async function beforeTheLoss(all: SavingNodes): Promise<any> {
  const lost = await startNewer(all);
  await all.ask(lost, "a", { type: "add" });
  const caller = await startOlder(all);
  assert.equal(await all.ask(caller, "a", { type: "add" }), 2);
  const append = all.store.append;
  all.store.append = (...given: unknown[]) => {
    all.store.append = append;
    all.isolate(lost);
    return append.apply(all.store, given);
  };
  return caller.actor("room", "a");
}

Deno.test("an ask that may have taken effect times out with the cause, while a new one fails at once", async () => {
  await using all = new SavingNodes(1);
  const actor = await beforeTheLoss(all);
  const doubtful = assert.rejects(
    actor.ask({ type: "add" }, { timeoutMs: 90_000 }),
    ({ code, message }) => {
      assert.equal(code, "timeout");
      assert.match(message, /It may still process it\. The latest attempt/);
      assert.match(message, misfit);
      return true;
    },
  );
  await all.pass(60_000);
  const startMs = all.sim.clock.nowMs();
  await assert.rejects(
    all.settle(actor.ask({ type: "add" })),
    ({ code, message }) => code !== "timeout" && misfit.test(message),
  );
  assert.ok(all.sim.clock.nowMs() - startMs < 1_000);
  await all.pass(31_000);
  await doubtful;
  assert.equal((await all.storedOf("a")).count, 3);
});

Deno.test("such an ask gets its reply once a node can run the actor", async () => {
  await using all = new SavingNodes(1);
  const actor = await beforeTheLoss(all);
  const reply = actor.ask({ type: "add" }, { timeoutMs: 120_000 });
  reply.catch(() => {});
  await all.pass(60_000);
  await startNewer(all);
  assert.equal(await all.settle(reply), 3);
  assert.equal((await all.storedOf("a")).count, 3);
});

Deno.test("a repeated send that no node can run times out", async () => {
  await using all = new SavingNodes(1);
  const newer = await startNewer(all);
  await all.ask(newer, "a", { type: "add" });
  await all.settle(newer.stop());
  const caller = await startOlder(all);
  all.cut.add(caller);
  caller.actor("room", "a").send({ type: "add" });
  await all.pass(100);
  all.cut.clear();
  await all.pass(20_000);
  assert.deepEqual(
    all.seen("message_dropped").map(({ reason }) => reason),
    ["timeout"],
  );
});

Deno.test("a repeated ask without a time limit rarely loads its actor, and holds up no other call", async () => {
  await using all = new SavingNodes(1);
  const actor = await beforeTheLoss(all);
  const reply = actor.ask({ type: "add" }, { timeoutMs: Infinity });
  reply.catch(() => {});
  await all.pass(50_000);
  const crashes = all.seen("actor_crashed").length;
  assert.ok(crashes >= 1 && crashes <= 3, `${crashes} crashes`);
  const startMs = all.sim.clock.nowMs();
  await assert.rejects(all.settle(actor.snapshot()), misfit);
  await startNewer(all);
  assert.equal(await all.settle(reply), 3);
  assert.ok(all.sim.clock.nowMs() - startMs < 10_000);
});

Deno.test("a call that is made during such a repetition doesn't wait for the next one", async () => {
  await using all = new SavingNodes(1);
  const actor = await beforeTheLoss(all);
  const caller = new AbortController();
  const doubtful = assert.rejects(
    actor.ask({ type: "add" }, { timeoutMs: Infinity, signal: caller.signal }),
    { name: "AbortError" },
  );
  await all.pass(50_000);
  const { load } = all.store, failure = Promise.withResolvers<Error>();
  all.store.load = (...given: unknown[]) => {
    all.store.load = load;
    actor.ask({ type: "add" }).catch(failure.resolve);
    return load.apply(all.store, given);
  };
  const { code, message } = await all.settle<any>(failure.promise);
  assert.equal(code, undefined);
  assert.match(message, misfit);
  caller.abort();
  await doubtful;
});
