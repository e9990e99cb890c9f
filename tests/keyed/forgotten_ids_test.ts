/**
 * Saved and in-memory actors remember 1,024 ids, and warn if work could repeat one that they have forgotten.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { reply } from "rookery";
import { effectId } from "rookery/durable";
import { assign, createMachine } from "xstate";
import { SavingNodes } from "./saved/nodes.ts";

const poll = createMachine({
  context: { votes: 0 },
  initial: "closed",
  on: {
    vote: {
      actions: [
        assign({ votes: ({ context }) => context.votes + 1 }),
        (reply as any)(({ context }: any) => context.votes),
      ],
    },
  },
  states: {
    closed: { on: { open: "open" } },
    open: { on: { close: "closed" } },
  },
});

/** The first `marked` of them are effect ids. */
const idsOf = (length: number, marked = 0, name = "vote") =>
  Array.from({ length }, (_, n) => n < marked ? effectId({}) : `${name} ${n}`);

function vote(
  all: SavingNodes,
  node: any,
  ids: readonly string[],
  key = "1",
): Promise<number[]> {
  const actor = node.actor("room", key);
  return all.settle(
    Promise.all(ids.map((id) => actor.ask({ type: "vote" }, { id }))),
  );
}

const warningsOf = (all: SavingNodes) =>
  all.seen("state_warning").map(({ message }) => message);

for (const kind of ["saved", "in memory"]) {
  const host = (all: SavingNodes) =>
    kind === "saved" ? all.saving(poll) : all.host(poll);

  Deno.test(`a busy actor that is ${kind} remembers 1,024 ids, and its type warns once that it has forgotten one of work`, async () => {
    await using all = new SavingNodes();
    const node = await host(all),
      ids = idsOf(1_024, 5),
      first = ids.slice(0, 1);
    await vote(all, node, ids);
    assert.deepEqual(await vote(all, node, first), [1]);
    assert.deepEqual(warningsOf(all), []);
    await vote(all, node, ["one more"]);
    assert.match(warningsOf(all).join(), /latest 1,024 ids.*effectId/);
    assert.deepEqual(await vote(all, node, first), [1_026]);
    await vote(all, node, idsOf(1_025, 5), "2");
    assert.equal(warningsOf(all).length, 1);
  });

  Deno.test(`unlike a durable actor, one that is ${kind} doesn't remember that a request was unhandled`, async () => {
    await using all = new SavingNodes();
    const node = await host(all);
    const close = () => all.ask(node, "1", { type: "close" }, { id: "once" });
    await assert.rejects(close(), { code: "unhandled" });
    await all.ask(node, "1", { type: "open" });
    assert.equal((await close()).value, "closed");
  });
}

Deno.test("four ids that look like effect ids cause no warning, since random UUIDs can", async () => {
  await using all = new SavingNodes();
  const node = await all.host(poll);
  await vote(all, node, idsOf(1_025, 4));
  await vote(all, node, idsOf(1_025, 4, "later"));
  assert.deepEqual(warningsOf(all), []);
});

Deno.test("effect ids that last for two minutes cause no warning, until the actor gets busier", async () => {
  await using all = new SavingNodes();
  const node = await all.host(poll);
  await vote(all, node, idsOf(1_000, 1_000));
  for (const _ of [1, 2, 3]) await all.pass(40_000);
  await vote(all, node, idsOf(1_000, 1_000));
  assert.deepEqual(warningsOf(all), []);
  await vote(all, node, idsOf(25));
  assert.equal(warningsOf(all).length, 1);
});
