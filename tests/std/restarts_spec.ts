import { assertRejects } from "@std/assert";
import { afterEach, beforeEach, describe, it } from "@std/testing/bdd";
import { assertSpyCalls, type Spy, spy } from "@std/testing/mock";
import { FakeTime } from "@std/testing/time";
import { type Node, startNode } from "rookery";
import { createMachine } from "xstate";

function fail(): never {
  throw new Error("The fuse has blown");
}

describe("a supervisor", () => {
  let time: FakeTime, node: Node, started: Spy;

  beforeEach(async () => {
    time = new FakeTime();
    node = await startNode({ topologies: {}, warnings: false });
    started = spy();
    node.spawn(
      "lamp",
      createMachine({ entry: () => started(), on: { hit: { actions: fail } } }),
    );
  });

  afterEach(async () => {
    await node.stop();
    time.restore();
  });

  async function crash(): Promise<void> {
    await assertRejects(
      () => node.actor("lamp").ask({ type: "hit" }),
      Error,
      "The fuse has blown",
    );
    await time.tickAsync(0);
  }

  it("restarts the crashed actor at once, and no other", async () => {
    const other = spy();
    node.spawn("radio", createMachine({ entry: () => other() }));
    await crash();
    assertSpyCalls(started, 2);
    assertSpyCalls(other, 1);
  });

  it("backs off after four crashes in five seconds", async () => {
    for (let count = 0; count < 4; count++) await crash();
    await time.tickAsync(999);
    assertSpyCalls(started, 4);
    await time.tickAsync(1);
    assertSpyCalls(started, 5);
  });

  it("forgets crashes after five seconds", async () => {
    for (let count = 1; count <= 6; count++) {
      await crash();
      assertSpyCalls(started, 1 + count);
      await time.tickAsync(2_000);
    }
  });
});
