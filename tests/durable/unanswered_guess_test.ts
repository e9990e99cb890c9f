/**
 * An actor guesses that a request's id is new, and the store checks that with the append. If the machine throws in such a
 * step, the node reports the error unless it learns that the step wasn't stored.
 */
import assert from "node:assert/strict";
import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { assign, createMachine } from "xstate";

const wallet = createMachine({
  context: { cents: 100 },
  on: {
    spend: {
      actions: assign(({ context, event }) => {
        if (event.cents > context.cents) throw new TypeError("overdrawn");
        return { cents: context.cents - event.cents };
      }),
    },
  },
});

const sequels = [
  "nothing else happens",
  "another replica writes",
  "the node stops",
] as const;

/** Loses the store's answer to a step that throws. Returns how often the nodes have logged the error. */
async function reportsOf(id: string, sequel: typeof sequels[number]) {
  const sim = simulation({ seed: 1 }), lines: string[] = [];
  const store = new MemoryStore(), { append } = MemoryStore.prototype;
  const start = async (ip: string) => {
    const node = await sim.settle(startNode(
      { name: `shop@${ip}`, topologies: {}, durable: { store } },
      { ...sim.host(ip), warn: (line) => void lines.push(line) },
    ));
    node.host("wallet", wallet);
    const spend = (cents: number, id: string) =>
      node.actor("wallet", "1").ask({ type: "spend", cents }, { id });
    return { spend, stop: () => sim.settle(node.stop()) };
  };
  const a = await start("10.0.0.1"), b = await start("10.0.0.2");
  await sim.settle(a.spend(80, "old"));
  await sim.settle(a.spend(1, "second"));
  // Actors make no guesses with a subclass that overrides `append`.
  let losesAnswers = true;
  MemoryStore.prototype.append = async function (batch) {
    const accepted = await append.call(this, batch);
    if (losesAnswers && batch[0]!.writer.includes("10.0.0.1")) {
      throw new Error("Connection lost");
    }
    return accepted;
  };
  try {
    const ended = Promise.allSettled([a.spend(80, id)]);
    await sim.advanceAsync(10);
    if (sequel === "another replica writes") await sim.settle(b.spend(1, "b"));
    if (sequel === "the node stops") await a.stop();
    losesAnswers = false;
    await sim.settle(ended);
  } finally {
    MemoryStore.prototype.append = append;
    await a.stop();
    await b.stop();
  }
  return lines.filter((line) => line.includes("overdrawn")).length;
}

for (const sequel of sequels) {
  Deno.test(`a new request's error is logged if the store's answer is lost and ${sequel}`, async () => {
    assert.equal(await reportsOf("new", sequel), 1);
  });
}

Deno.test("a repeated request logs no error if the store's answer is lost", async () => {
  assert.equal(await reportsOf("old", "nothing else happens"), 0);
  assert.equal(await reportsOf("old", "another replica writes"), 0);
});

for (const read of ["load", "readReceipts"] as const) {
  Deno.test(`a repeated request logs no error if ${read} fails after its rejected write`, async () => {
    const sim = simulation({ seed: 1 }), lines: string[] = [];
    const store = new MemoryStore();
    const node = await sim.settle(startNode(
      { topologies: {}, durable: { store } },
      { ...sim.host("10.0.0.1"), warn: (line) => void lines.push(line) },
    ));
    node.host("wallet", wallet);
    const spend = (cents: number, id: string) =>
      node.actor("wallet", "1").ask({ type: "spend", cents }, { id });
    await sim.settle(spend(80, "old"));
    await sim.settle(spend(1, "second"));
    store[read] = () => Promise.reject<never>(new Error("Connection lost"));
    const ended = Promise.allSettled([spend(80, "old")]);
    await sim.advanceAsync(10);
    await sim.settle(node.stop());
    await sim.settle(ended);
    assert.deepEqual(lines.filter((line) => line.includes("overdrawn")), []);
  });
}
