/** What a client tells its server of an ask's time, and what it makes of each kind of refusal. The test plays the server. */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { EntryFlag } from "../../src/protocol/served.ts";
import { batches, PlayedServer } from "../serve/played_server.ts";

const busy = { code: "busy", detail: "" };

function ask({ room }: PlayedServer, options?: object): Promise<string> {
  return room.ask({ type: "move" }, options).then(
    () => "ok",
    ({ code, isUncertain }: any) => isUncertain ? `${code}, uncertain` : code,
  );
}

Deno.test("a retry after busy has a new number, the same id, and the time of its call", async () => {
  using server = new PlayedServer(batches);
  await server.meet("");
  ask(server, { id: "a", timeoutMs: 90_000 });
  const first = await server.one();
  first.write([0, { failure: busy }]);
  assert.deepEqual(await server.next(190), []);
  const [[n, , , flags, , , id, [timeoutMs, waitedMs]]] =
    (await server.one(220)).body.events;
  assert.deepEqual(first.body.events[0].slice(6), ["a", [90_000, 0]]);
  assert.deepEqual(
    [n, flags & EntryFlag.REPEATED, id, timeoutMs],
    [2, 0, "a", 90_000],
  );
  assert.ok(waitedMs >= 200 && waitedMs <= 402, `${waitedMs}`);
});

for (
  const [answer, outcome] of [
    [{ failure: busy }, "busy"],
    [{ turn: "passed" }, "busy"],
    [{ failure: { ...busy, isPostponed: true } }, "unavailable, uncertain"],
  ] as const
) {
  Deno.test(`after a lost attempt, the answer ${JSON.stringify(answer)} ends an ask to a durable actor as ${outcome}`, async () => {
    using server = new PlayedServer(batches);
    await server.meet("");
    const asked = ask(server, { timeoutMs: 400 });
    (await server.one()).fail();
    const repeat = await server.one(210);
    assert.ok(repeat.body.events[0][3] & EntryFlag.REPEATED);
    repeat.write([0, answer]);
    assert.deepEqual(await server.next(1_000), []);
    assert.equal(await asked, outcome);
  });
}

for (const isRefused of [false, true]) {
  Deno.test(`without batches, a page refuses the asks that can't leave in time behind ${isRefused ? "refusals" : "answers"}, but no send`, async () => {
    using server = new PlayedServer();
    const calls = Array.from(
      { length: 30 },
      () => ask(server, { timeoutMs: 1_090 }),
    );
    calls.push(server.send());
    let posted = 0;
    for (
      let asked = await server.next();
      asked.length > 0;
      asked = await server.next()
    ) {
      await server.next(99);
      const [{ path, response }] = asked as any;
      const headers = { "content-type": "application/problem+json" };
      if (path === "ask") posted++;
      if (!isRefused || path === "send") asked[0]!.answer({ isReply: true });
      else response.resolve(Response.json(busy, { status: 503, headers }));
    }
    await server.next(1_000);
    const outcomes = await Promise.all(calls);
    assert.equal(posted, 10);
    assert.deepEqual(outcomes, [
      ...Array(10).fill(isRefused ? "busy" : "ok"),
      ...Array(20).fill("busy"),
      "ok",
    ]);
  });
}

Deno.test("the pause of an aborted ask doesn't shorten that of the next", async () => {
  using server = new PlayedServer(batches, { random: { next: () => 0 } });
  await server.meet("");
  const stop = new AbortController();
  ask(server, { signal: stop.signal });
  (await server.one()).write([0, { failure: busy }]);
  await server.next(200);
  stop.abort();
  await server.next();
  ask(server);
  (await server.one()).write([0, { failure: busy }]);
  assert.deepEqual(await server.next(390), []);
  await server.one(20);
});
