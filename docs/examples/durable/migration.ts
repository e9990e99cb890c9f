import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import assert from "node:assert/strict";
import { createMachine } from "xstate";

const guest1 = createMachine({
  version: "1",
  context: { name: "Eve Moore" },
  initial: "outside",
  states: { outside: { on: { enter: "waiting" } }, waiting: {} },
});
const guest2 = createMachine({
  version: "2",
  context: { names: [""] },
  initial: "outside",
  states: { outside: { on: { enter: "resting" } }, resting: {} },
});

const store = new MemoryStore();
const settings = { topologies: {}, durable: { store } }; // no cluster, so no discovery
const before = await startNode(settings);
before.host("guest", guest1);
await before.actor("guest", "eve").ask({ type: "enter" });
await before.stop();

const after = await startNode(settings);
after.host("guest", guest2, {
  migrate(stored, version) {
    const [major] = version.split(".");
    if (major === "2") return stored;
    if (major !== "1") throw new Error(`Unknown version ${version}`);
    const { name, ...context } = stored.context;
    return {
      ...stored,
      value: stored.value === "waiting" ? "resting" : stored.value,
      context: { ...context, names: name.split(" ") },
    };
  },
});
const { value, context } = await after.actor("guest", "eve").snapshot();
assert.equal(value, "resting");
assert.deepEqual(context.names, ["Eve", "Moore"]);
await after.stop();
