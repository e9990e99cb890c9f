import assert from "node:assert/strict";
import { assign, createMachine } from "xstate";
import { ran, root } from "../cli/client_world.ts";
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

/** Version 0.9.0, which has recent events without details. */
const withoutDetails = "6a45ccd8";

for (const asked of ["old", "new"]) {
  Deno.test(
    `commands of both releases search nodes with and without details, through the ${asked} one`,
    { ignore: needsRelease(withoutDetails) },
    () =>
      withRelease(withoutDetails, async (release, url) => {
        await import(`${url}/src/inspector/node/inspector.ts`);
        await import(`${url}/src/http/rest.ts`);
        const { run } = await import(`${url}/src/cli/program.ts`);
        await using cluster = new Cluster();
        const counter = createMachine({
          on: { add: { actions: assign({ sum: 1 }) } },
        });
        for (const name of asked === "old" ? ["old", "new"] : ["new", "old"]) {
          const node = name === "old"
            ? await cluster.start({ recent_events: true }, release.startNode)
            : await cluster.start({ recent_details: true });
          node.spawn(name, counter).send({ type: "add" });
        }
        const today = async (...args: string[]) =>
          (await ran(["recent", ...args, ...root], cluster.send)).out.join(
            "\n",
          );
        let earlier = "";
        const { log } = console;
        console.log = (text) => earlier += text;
        try {
          await run(["recent", ...root], cluster.send, cluster.sim.clock, () =>
            Promise.resolve([]));
        } finally {
          console.log = log;
        }
        for (const text of [earlier, await today()]) {
          assert.match(text, /old +add +handled/);
          assert.match(text, /new +start +started.*new +add +handled/s);
        }
        assert.match(await today("sum"), /changed: sum: none → 1/);
        assert.match(
          await today("--details"),
          asked === "old"
            ? /\nb@.*: on\. The node at --url is too old/
            : /\nb@.*: on, without details/,
        );
      }),
  );
}
