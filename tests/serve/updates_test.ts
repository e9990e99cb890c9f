import assert from "node:assert/strict";
import type { LogReader } from "../../src/durable/logs/reader.ts";
import { markOf } from "../../src/protocol/log_mark.ts";
import { REPORT_MS } from "../../src/protocol/messaging/presence.ts";
import type { Update } from "../../src/protocol/served.ts";
import { readLogPage } from "../../src/serve/log_page.ts";
import { Presences } from "../../src/serve/presence.ts";
import { VirtualClock } from "../../src/sim/mod.ts";
import { account } from "../support/account.ts";
import { deposit, follow, served } from "./world.ts";

function updatesIn(received: string): Update[] {
  return Array.from(
    received.matchAll(/^data: (.*)/gm),
    ([, json]) => JSON.parse(json!),
  );
}

Deno.test("a stream has one update for each state of its actor", async () => {
  await using world = await served();
  world.apis.pop();
  world.nodes[0].spawn("till", account);
  const client = world.client();
  follow(client.actor("account", "1"));
  client.actor("till").subscribe(() => {});
  await world.pass();
  const subscriptions = updatesIn(world.received).map(({ at }) => at);
  assert.deepEqual(subscriptions.sort(), [0, 1]);
});

Deno.test("only the first update tells a client that the store is behind what it knows", async () => {
  await using world = await served();
  const subscriptions = [{ type: "account", key: "1", known: 99 }];
  world.network = (request) =>
    world.apis[0]!(
      new Request(request, {
        body: JSON.stringify({ revision: 4, subscriptions }),
      }),
    ).then((response) => {
      const [own, passed] = response.body!.tee();
      received = new Response(own).text();
      return new Response(passed, response);
    });
  let received = Promise.resolve("");
  follow(world.client().actor("account", "1"));
  await world.pass();
  world.own.send(deposit);
  await world.pass();
  world.apis[0]!.close();
  assert.deepEqual(
    updatesIn(await received).map(({ isRewound }) => isRewound),
    [true, undefined],
  );
});

Deno.test("a page of a log has no entries of a pipe that was replaced while it was read", async () => {
  const parts = [
    { first: 1, entries: [{ n: 1, value: "old" }] },
    { first: 3, entries: [{ n: 3, value: "new" }] },
    { first: 3, entries: [] },
  ];
  const log = { part: () => Promise.resolve(parts.shift()) };
  const page = await readLogPage(
    log as unknown as LogReader,
    (entries) => [...entries],
    { inParts: true },
    1_000,
  );
  assert.deepEqual(page, { first: 3, entries: [{ n: 3, value: "new" }] });
});

Deno.test("a mark covers the latest 16 entries, or fewer if they are large", () => {
  const firstCovered = (chars: number) =>
    markOf(
      Array.from({ length: 20 }, (_, at) => ({
        n: at + 1,
        value: "x".repeat(chars),
      })),
    )[0];
  assert.deepEqual([10, 40_000, 70_000].map(firstCovered), [5, 19, 20]);
});

Deno.test("a visitor who leaves at once causes no report of who is present", () => {
  const clock = new VirtualClock(), presences = new Presences(clock);
  const reports: unknown[] = [];
  const room = {
    name: "room",
    reportPresent: (ids: unknown) => Promise.resolve(void reports.push(ids)),
  };
  const visit = (id: string) => {
    const visitor = { id, fail() {} },
      reporter = presences.visit(room, visitor);
    return { end: () => reporter.remove(visitor) };
  };
  const ann = visit("ann");
  clock.advance(1);
  visit("bob").end();
  clock.advance(REPORT_MS);
  ann.end();
  assert.deepEqual(reports, [["ann"], ["ann"]]);
});
