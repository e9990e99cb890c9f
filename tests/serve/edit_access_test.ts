/**
 * Whose edits run, and on which state they are authorized: what the trials seldom or never reach.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { optimistic } from "rookery/client";
import { numbers, room } from "./room.ts";

const edited = (actor: any): any => optimistic(actor, () => ({}));

const move = (target: any, n: number): Promise<string> =>
  target.send({ type: "move", n }).then(() => "ok", ({ code }: any) => code);

for (const firstMs of [50, 150, 300]) {
  Deno.test(`a vote in a second request sees the first, which takes ${firstMs} ms to authorize`, async () => {
    await using world: any = await room(
      { batches: true },
      {
        async authorize({ event, snapshot }: any) {
          const { moves } = (await snapshot()).context;
          if (event) await world.sleep(event.n === 0 ? firstMs : 100);
          return moves === 0;
        },
      },
    );
    const page = world.page();
    await world.sim.settle(page.snapshot());
    const first = move(page, 0);
    await world.pass(40);
    const outcomes = await world.sim.settle(
      Promise.all([first, move(page, 1)]),
    );
    assert.deepEqual([outcomes, world.taken], [["ok", "forbidden"], [0]]);
  });
}

Deno.test("an event whose authorize reads the actor doesn't wait for the reply to an earlier ask", async () => {
  await using world = await room(
    { batches: true },
    { authorize: async ({ snapshot }: any) => Boolean(await snapshot()) },
    true,
  );
  const page = world.page();
  await world.sim.settle(page.snapshot());
  const reply = page.ask({ type: "search" }, { timeoutMs: 2_000 });
  await world.pass(100);
  await world.sim.settle(page.send({ type: "cancel" }));
  assert.equal(await world.sim.settle(reply), "cancelled");
});

Deno.test("a backlog over HTTP runs an authorize that reads about once for each event", async () => {
  let runs = 0;
  await using world: any = await room(
    { batches: true },
    {
      async authorize({ snapshot }: any) {
        runs++;
        await snapshot();
        await world.sleep(10);
        return true;
      },
    },
  );
  const page = world.page();
  await world.sim.settle(page.snapshot());
  await world.sim.settle(Promise.all(numbers(600).map((n) => move(page, n))));
  assert.deepEqual(world.taken, numbers(600));
  assert(runs < 700, `${runs} runs`);
});

for (const batches of [false, true]) {
  Deno.test(`edits for which authorize always throws fail together after 30 s, and others go on; batches: ${batches}`, async () => {
    await using world = await room(
      { batches },
      {
        authorize: ({ event }: any) => !(event?.n < 20) || assert.fail("a bug"),
      },
    );
    const store = edited(world.page());
    store.subscribe({});
    await world.pass(100);
    for (const round of [1, 2]) {
      const outcomes = Promise.all(numbers(21).map((n) => move(store, n)));
      await world.pass(29_000);
      assert.equal(store.getSnapshot().unconfirmed, 21);
      await world.pass(10_000);
      assert.equal(store.getSnapshot().unconfirmed, 0);
      assert.deepEqual(await outcomes, [...Array(20).fill("internal"), "ok"]);
      assert.equal(world.taken.length, round);
    }
  });

  Deno.test(`an edit waits for a login only if its user is known; batches: ${batches}`, async () => {
    let user: string | undefined;
    await using world = await room({
      batches,
      identify: () => user,
      limits: { reauthorizeMs: 3_600_000 },
    });
    const actor = world.page(), store = edited(actor);
    assert.equal(await world.sim.settle(move(store, 0)), "unauthenticated");
    user = "ann";
    store.subscribe({});
    await world.pass(100);
    user = undefined;
    const outcome = move(store, 1);
    await world.pass(40_000);
    assert.equal(actor.error.code, "unauthenticated");
    user = "bob";
    assert.equal(await world.sim.settle(outcome), "closed");
    await world.pass(100);
    assert.equal(store.getSnapshot().moves, 0);
    assert.equal(await world.sim.settle(move(store, 2)), "ok");
    assert.deepEqual(world.taken, [2]);
  });

  Deno.test(`edits from before the first response belong to its user, also without a view; batches: ${batches}`, async () => {
    let user = "ann";
    await using world = await room(
      { batches, identify: () => user },
      { authorize: ({ event }: any) => Boolean(event) },
    );
    world.network = (path, pass) =>
      path === "stream" || user === "bob"
        ? pass()
        : Promise.reject(new TypeError("offline"));
    const actor = world.page(), store = edited(actor);
    const outcomes = Promise.all(numbers(500).map((n) => move(store, n)));
    await world.pass(1_000);
    user = "bob";
    const plain = move(actor, 500);
    assert.deepEqual(
      await world.sim.settle(outcomes),
      Array(500).fill("closed"),
    );
    assert.deepEqual(
      [await world.sim.settle(plain), world.taken],
      ["ok", [
        500,
      ]],
    );
  });
}
