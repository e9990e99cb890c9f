import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { BusyCluster, timesIn } from "../inspector/busy/cluster.ts";
import { needsRelease } from "./checkout.ts";
import { withRelease } from "./released_code.ts";

/** Version 0.11.0, the last release that can't time its actors. */
const commit = "88846910";

Deno.test(
  "a measurement lists an older node with that reason, and doesn't disturb it",
  { ignore: needsRelease(commit) },
  () =>
    withRelease(commit, async (release, url) => {
      await import(`${url}/src/inspector/node/inspector.ts`);
      await using all = new BusyCluster();
      const node = await all.startTimed();
      const old = await all.start({}, release.startNode);
      node.spawn(
        "lamp",
        createMachine({ on: { press: { actions: () => all.compute(30) } } }),
      );
      const logged = [...all.log];
      const answer = await all.measure(() =>
        old.actor("lamp").ask({ type: "press" })
      );
      assert.deepEqual(timesIn(answer), { "lamp press": 30 });
      assert.deepEqual(answer.nodes[1], {
        node: old.name,
        unknown: "It runs a release before 0.12.0",
      });
      assert.deepEqual(all.log, logged);
    }),
);
