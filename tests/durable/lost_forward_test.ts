import assert from "node:assert/strict";
import { fromHandlers } from "rookery";
import { troublesOf } from "../handlers/cases.ts";
import { Cluster, slowAppends, upTo } from "../postpone/cluster.ts";

Deno.test("a host that loses both the caller and the host to which it has forwarded the call reports no failure of the program", async () => {
  await using cluster = new Cluster("durable", { link: slowAppends(1_000) });
  const machine = fromHandlers({
    context: {},
    handlers: { read: () => 1 },
    work: { slow: () => cluster.sleep(60_000) },
  });
  const first = await cluster.startHost(machine);
  const keys = upTo(4).map(String);
  for (const key of keys) cluster.actorAt(first, key).send({ type: "slow" });
  await cluster.advance(3_000);
  await cluster.startHost(machine);
  for (const key of keys) cluster.actorAt(first, key).ask({ type: "read" });
  await cluster.advance(500);
  cluster.kill(first);
  await cluster.advance(10_000);
  assert.deepEqual(troublesOf(cluster).filter((t) => /listener/.test(t)), []);
});
