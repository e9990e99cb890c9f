import assert from "node:assert/strict";
import { Bus } from "./bus.ts";

/** Five nodes, of which the third has no name and subscribes to the type "c". */
const seed = 3277888386;

Deno.test("a restarted node forgets its killed run under steady traffic, and each event arrives once", async () => {
  const bus = new Bus(seed, "seeds");
  const node = bus.nodes[2]!;
  for (const member of bus.members) await bus.start(member);
  await bus.wait(6_000);
  await bus.end(node, true);
  await bus.wait(9_000);
  await bus.start(node);

  // Running nodes get streams, so only the killed run can be a subscriber for envelopes.
  const { subscriptions } = node.run.node!.root.system.get("overlays/o/streams")
    .getSnapshot().context.state;
  const staleSeconds = [];
  for (let second = 1; second <= 60; second++) {
    await bus.wait(1_000);
    for (let n = 0; n < 5; n++) bus.publish(node, "c");
    if (subscriptions.subscribersOf("c").remote.length > 0) {
      staleSeconds.push(second);
    }
  }
  await bus.check();
  for (const member of bus.members.toReversed()) await bus.end(member, false);

  bus.assertSound();
  assert(staleSeconds.length > 0, "the node never learned of its killed run");
  assert(staleSeconds.at(-1)! <= 45, `stale in the seconds ${staleSeconds}`);
});
