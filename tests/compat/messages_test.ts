/** The option `messages` and its counts pass between nodes, and a release without them isn't disturbed. */
import assert from "node:assert/strict";
import { startNode } from "rookery";
import { createMachine, sendTo } from "xstate";
import type { Frame } from "../../src/inspector/watch/frame.ts";
import { Cluster, reader } from "../inspector/recent/cluster.ts";
import { needsRelease } from "./checkout.ts";
import { withRelease } from "./released_code.ts";

/** Version 0.10.0, the last release without strategies in rows and counts of messages. */
const commit = "7918597b";

const bell = createMachine({
  invoke: { id: "clapper", src: createMachine({}) },
  on: { ring: { actions: sendTo("clapper", { type: "swing" }) } },
});

Deno.test("a viewer gets the strategies and messages of another node", async () => {
  assert.deepEqual(await viewThrough(startNode, startNode), {
    strategy: "one_for_one",
    swings: ["bell clapper 1"],
  });
});

Deno.test(
  "a node of 0.10.0 ignores the option `messages`, whether it is viewed or relays",
  { ignore: needsRelease(commit) },
  () =>
    withRelease(commit, async (release, url) => {
      await import(`${url}/src/inspector/node/inspector.ts`);
      await import(`${url}/src/http/rest.ts`);
      assert.deepEqual(await viewThrough(startNode, release.startNode), {
        strategy: undefined,
        swings: [],
      });
      assert.deepEqual(await viewThrough(release.startNode, startNode), {
        strategy: "one_for_one",
        swings: [],
      });
    }),
);

/** Views the root of one node through another, while a bell rings. Checks that the selection has arrived. */
async function viewThrough(
  startRelay: typeof startNode,
  startViewed: typeof startNode,
): Promise<{ strategy: string | undefined; swings: string[] }> {
  await using cluster = new Cluster();
  await cluster.start({}, startRelay);
  const viewed = await cluster.start({}, startViewed);
  const ringer = viewed.spawn("bell", bell);
  const response = await cluster.request(reader, `stream?node=${viewed.name}`);
  const chunks = response.body!.getReader();
  const events: (Frame & { viewer?: string })[] = [];
  const reading = (async () => {
    for (let read; !(read = await chunks.read()).done;) {
      const data = /^data: (.*)$/m.exec(new TextDecoder().decode(read.value));
      if (data) events.push(JSON.parse(data[1]!));
    }
  })();
  await cluster.sim.advanceAsync(1_000);
  const [{ viewer }, { all }] = events as [{ viewer?: string }, Frame];
  const root = all![0]!;
  const chosen = { selected: root.id, messages: true };
  const { status } = await cluster.request(reader, `viewers/${viewer}`, chosen);
  assert.equal(status, 204);
  await cluster.sim.advanceAsync(1_000);
  ringer.send({ type: "ring" });
  await cluster.sim.advanceAsync(1_000);
  await chunks.cancel();
  await reading;
  assert(events.some(({ detail }) => detail?.id === root.id));
  const nameOf = (id?: string) => all!.find((row) => row.id === id)?.name;
  const swings = events.flatMap(({ messages }) => messages?.counts ?? [])
    .filter(({ type }) => type === "swing")
    .map(({ from, to, count }) => `${nameOf(from)} ${nameOf(to)} ${count}`);
  return { strategy: root.strategy, swings };
}
