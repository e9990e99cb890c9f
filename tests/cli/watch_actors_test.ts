import assert from "node:assert/strict";
import type { Actors } from "../../src/cli/watch/actor_rows.ts";
import { ClientError } from "../../src/cli/client/rest.ts";
import { pauseMsMin, watchActors } from "../../src/cli/watch/actors.ts";
import { VirtualClock } from "../../src/sim/mod.ts";
import { RestWorld, users } from "../http/rest_world.ts";
import { ran, sendTo, signalled } from "./client_world.ts";
import { isWindows } from "../support/system.ts";

const nothing: Actors = { actors: [], truncated: false };

const unreachable = new ClientError("nobody there", 3);
const refused = new ClientError("you may not", 1);

Deno.test("the tree is fetched at most four times per second", async () => {
  const { clock, seen, end } = watching([nothing]);
  await clock.advanceAsync(pauseMsMin * 8 - 1);
  assert.equal(pauseMsMin, 250);
  assert.equal(seen.length, 8);
  await end();
});

Deno.test("the tree is fetched less often from a slow node", async () => {
  const { clock, seen, end } = watching([nothing], 100);
  await clock.advanceAsync(1_999);
  assert.equal(seen.length, 2);
  await end();
  const slower = watching([nothing], 10_000);
  await slower.clock.advanceAsync(29_999);
  assert.equal(slower.seen.length, 2, "after 5 s");
  await slower.end();
});

Deno.test("watching goes on when the node is unreachable for a while", async () => {
  const { clock, seen, end } = watching([nothing, unreachable, nothing]);
  await clock.advanceAsync(2 * pauseMsMin);
  assert.deepEqual(seen, ["tree", "nobody there", "tree"]);
  await end();
});

Deno.test("watching fails if the first request fails", async () => {
  const { ended } = watching([unreachable]);
  await assert.rejects(ended, unreachable);
});

Deno.test("watching fails if the node refuses a request", async () => {
  const { clock, ended } = watching([nothing, unreachable, refused]);
  const rejected = assert.rejects(ended, refused);
  await clock.advanceAsync(2 * pauseMsMin);
  await rejected;
});

Deno.test("watching ends at once during a request", async () => {
  const { seen, end } = watching([nothing], Infinity);
  await end();
  assert.deepEqual(seen, []);
});

Deno.test("--json prints each actor that is new, changed or gone, until Ctrl+C", async () => {
  await using world = await RestWorld.start();
  await signalled(async (signal) => {
    const { clock } = world.sim;
    const args = ["actors", "--watch", "--json", "--token", users.read_token];
    const running = ran(args, sendTo(world), clock);
    await clock.advanceAsync(1_000);
    await world.overlay();
    await clock.advanceAsync(1_000);
    await world.node.overlays.remove("office");
    await clock.advanceAsync(1_000);
    signal("SIGINT");
    const { code, out, err } = await running;
    assert.equal(code, 0, err);
    const lines = out.map((line) => JSON.parse(line));
    const changes = lines.filter(({ path }) => path === "overlays/office")
      .map(({ change }) => change);
    assert.equal(changes[0], "new");
    assert.equal(changes.at(-1), "gone");
    assert.equal(lines[0].change, "new");
    assert.equal(lines.filter(({ path }) => path === "identity").length, 1);
    const root = lines.findLast(({ path }) => path === "overlays");
    assert.deepEqual([root.change, root.children], ["changed", 0]);
  });
});

Deno.test("without a terminal, a new tree is printed after each change", async () => {
  await using world = await RestWorld.start();
  await signalled(async (signal) => {
    const { clock } = world.sim;
    const args = ["actors", "overlays", "--watch", "--token", users.read_token];
    const running = ran(args, sendTo(world), clock);
    await clock.advanceAsync(1_000);
    await world.overlay();
    await clock.advanceAsync(1_000);
    signal(isWindows ? "SIGINT" : "SIGTERM");
    const { code, out } = await running;
    assert.equal(code, 0);
    const columns = out.filter((line) => line.startsWith("ACTOR"));
    assert(columns.length >= 2 && columns.length <= 5, out.join("\n"));
    assert.match(out[0]!, /^\d\d:\d\d:\d\d$/);
    const offices = out.filter((line) => line.startsWith("  office "));
    assert.equal(offices.length, columns.length - 1);
  });
});

/** Watches a node with these responses, each after `delayMs`; the last one repeats. */
function watching(responses: readonly (Actors | ClientError)[], delayMs = 0) {
  const clock = new VirtualClock();
  const seen: string[] = [];
  const ending = new AbortController();
  let at = 0;
  const fetchTree = async () => {
    if (delayMs === Infinity) return await new Promise<Actors>(() => {});
    if (delayMs > 0) {
      await new Promise<void>((resolve) =>
        void clock.setTimeout(resolve, delayMs)
      );
    }
    const response = responses[Math.min(at++, responses.length - 1)]!;
    if (response instanceof ClientError) throw response;
    return response;
  };
  const ended = watchActors({
    fetchTree,
    clock,
    signal: ending.signal,
    display: {
      tree: () => void seen.push("tree"),
      waiting: (why) => void seen.push(why),
      [Symbol.dispose]: () => {},
    },
  });
  const end = async () => {
    ending.abort();
    await ended;
  };
  return { clock, seen, ended, end };
}
