/** Clients and servers of the last release without `postpone`, whose events today's actors postpone. */
import assert from "node:assert/strict";
import { Cluster, movingKinds, outcomeOf } from "../postpone/cluster.ts";
import { Site, ways } from "../postpone/pages.ts";
import { someOf } from "../support/sim_scenario.ts";
import { beforePostpone, loadBeforePostpone } from "./before_postpone.ts";
import { needsRelease } from "./checkout.ts";
import { loadVersions } from "./pages.ts";

const ignore = needsRelease(beforePostpone);
const sentence =
  "an earlier client keeps its place while it waits, and loses it after it has left";
const all = movingKinds.flatMap((kind) => ways.map((way) => ({ kind, way })));

for (const { kind, way } of someOf(sentence, all)) {
  Deno.test(`${sentence} (${kind}, ${way})`, { ignore }, async () => {
    await using cluster = new Cluster(kind);
    const site = new Site(cluster, way);
    site.connect = (await loadVersions(beforePostpone)).old.connect;
    await site.start();
    const pages = [await site.page(), await site.page()];
    const outcomes = Promise.all(
      pages.map(({ actor }, at) =>
        outcomeOf(
          actor.ask({ type: "buy", item: "ab"[at] }, { timeoutMs: 100_000 }),
        )
      ),
    );
    await cluster.advance(1_000);
    site.own.send({ type: "buy", item: "c" });
    pages[0]!.client.close();
    await cluster.advance(70_000);
    assert.equal(await site.open(), "bc");
    assert.deepEqual(await cluster.settle(outcomes), ["closed", "b"]);
    site.close();
  });
}

const throughEarlier =
  "a waiting event that has come through an earlier server is handled once";

for (const { kind, way } of someOf(throughEarlier, all)) {
  Deno.test(`${throughEarlier} (${kind}, ${way})`, { ignore }, async () => {
    await using cluster = new Cluster(kind);
    const site = new Site(cluster, way);
    await site.start();
    await site.replaceServer(
      await cluster.start({}, await loadBeforePostpone()),
      (await loadVersions(beforePostpone)).old.serve,
    );
    const { actor } = await site.page();
    const bought = outcomeOf(actor.send({ type: "buy", item: "a" }));
    await cluster.advance(15_000);
    assert.equal(await site.open(), "a");
    // An earlier node can't wait for the late answer of a durable actor.
    const expected = kind === "durable" ? "refused" : undefined;
    assert.equal(await cluster.settle(bought), expected);
    site.close();
  });
}
