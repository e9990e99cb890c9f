import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { Cluster } from "../inspector/recent/cluster.ts";
import { needsRelease } from "./checkout.ts";
import { withRelease } from "./released_code.ts";

/** Version 0.8.0, the last release without recent events. */
const commit = "a3806991";

Deno.test(
  "a node without recent events is unknown, and a search doesn't disturb it",
  { ignore: needsRelease(commit) },
  () =>
    withRelease(commit, async (release, url) => {
      await import(`${url}/src/inspector/node/inspector.ts`);
      await using cluster = new Cluster();
      const node = await cluster.start({}),
        old = await cluster.start({}, release.startNode);
      node.spawn("lamp", createMachine({ on: { press: { actions() {} } } }));
      await cluster.sim.advanceAsync(1_000);
      const logged = [...cluster.log];
      const unknown = {
        node: old.name,
        unknown: "It runs a release before 0.9.0",
      };
      assert.deepEqual(await cluster.switch(true), {
        nodes: [{ node: node.name, isOn: true }, unknown],
      });
      assert.deepEqual((await cluster.search("")).nodes[1], unknown);
      await cluster.sim.settle(old.actor("lamp").ask({ type: "press" }));
      assert.deepEqual(await cluster.lines(""), ["a lamp press handled"]);
      assert.deepEqual(cluster.log, logged);
    }),
);
