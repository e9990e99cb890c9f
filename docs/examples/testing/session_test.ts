import { describe, it } from "@std/testing/bdd";
import { assertSpyCalls, spy } from "@std/testing/mock";
import { FakeTime } from "@std/testing/time";
import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { createMachine } from "xstate";

const session = createMachine({
  initial: "new",
  states: {
    new: { on: { login: "open" } },
    open: { after: { 60_000: "expired" } },
    expired: { entry: "notify" },
  },
});

describe("a session", () => {
  it("expires after a minute", async () => {
    const time = new FakeTime(), notify = spy();
    const store = new MemoryStore();
    const node = await startNode({ topologies: {}, durable: { store } });
    try {
      node.host("session", session.provide({ actions: { notify } }));
      await node.actor("session", "ada").ask({ type: "login" });
      await time.tickAsync(60_000);
      await time.runMicrotasks();
      assertSpyCalls(notify, 1);
    } finally {
      await node.stop();
      time.restore();
    }
  });
});
