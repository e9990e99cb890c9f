/**
 * Tokens that expire and users that change while calls are in flight, on each transport.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { optimistic, prerendered } from "rookery/client";
import { reauthorize } from "rookery/serve";
import { account } from "../support/account.ts";
import { numbers, room } from "./room.ts";
import { deposit, served } from "./world.ts";

const transports = {
  requests: {},
  batches: { batches: true },
  socket: { socket: true, socketHeaders: ["authorization"] },
};

const identify = ({ headers }: Request) => headers.get("authorization");

/** A subscribed page, whose header is the result of `token`. */
async function pageOf(world: any, token: () => unknown) {
  const page = world.page({
    headers: () => ({ authorization: `${token()}` }),
    WebSocket: world.socketClass(),
  });
  page.subscribe({});
  await world.pass(2_000);
  return page;
}

const outcomesOf = (world: any, page: any, count: number) =>
  world.sim.settle(Promise.all(
    numbers(count).map((n) =>
      page.send({ type: "move", n }).then(() => "ok", ({ code }: any) => code)
    ),
  ));

for (const [name, options] of Object.entries(transports)) {
  for (const how of ["refuses", "throws"]) {
    Deno.test(`${name}: if authorize ${how} for a token that has just expired, all events arrive in order`, async () => {
      let token = "old";
      await using world = await room(options, {
        authorize({ request, event }: any) {
          if (event?.n === 2) token = "new";
          // Odd events need no token, and so could overtake.
          if (event?.n % 2 || identify(request) === token) return true;
          return how === "throws" && assert.fail("expired");
        },
      });
      const page = await pageOf(world, () => token);
      assert.deepEqual(await outcomesOf(world, page, 8), Array(8).fill("ok"));
      assert.deepEqual(world.taken, numbers(8));
    });
  }

  Deno.test(`${name}: if identify throws for a token that has expired on its way, no event fails`, async () => {
    await using world = await room({
      ...options,
      identify: (request: Request) =>
        identify(request) === "old" ? assert.fail("expired") : "ann",
    });
    const tokens: string[] = [];
    const page = await pageOf(world, () => tokens.pop() ?? "new");
    tokens.push("old");
    assert.deepEqual(await outcomesOf(world, page, 8), Array(8).fill("ok"));
    assert.deepEqual(world.taken, numbers(8));
  });

  Deno.test(`${name}: a subscription goes on if authorize throws for the token with which it began`, async () => {
    let token = 0, isBroken = false;
    await using world = await room(options, {
      authorize: ({ request }: any) =>
        !isBroken && identify(request) === `${token}` || assert.fail("expired"),
    });
    const page = await pageOf(world, () => isBroken ? ++token : token);
    token++;
    await world.pass(65_000);
    assert.equal(page.error, undefined);
    isBroken = true;
    await world.pass(125_000);
    assert.equal(page.error.code, "internal");
    // A new stream is reauthorized after half a minute on average.
    assert.ok(world.paths.filter((path) => path === "stream").length < 10);
    isBroken = false;
    await world.pass(70_000);
    assert.equal(page.error, undefined);
  });

  for (const step of [0, 1]) {
    Deno.test(`${name}: a forbidden event fails alone with headers that ${step ? "always" : "never"} change`, async () => {
      let token = 0;
      await using world = await room(options, {
        authorize: async ({ event, snapshot }: any) =>
          !event || event.n % 3 === 1 ||
          event.n % 3 === 2 && (await snapshot()).context.moves > 0,
      });
      const page = await pageOf(world, () => token += step);
      assert.deepEqual(
        await outcomesOf(world, page, 60),
        numbers(60).map((n) => n % 3 ? "ok" : "forbidden"),
      );
      assert.deepEqual(world.taken, numbers(60).filter((n) => n % 3));
      assert.ok(world.paths.filter((path) => path === "events").length < 6);
    });
  }

  Deno.test(`${name}: a reply doesn't arrive after reconnect(), but its user can fetch it with the error's id`, async () => {
    await using world = await room({ ...options, identify });
    const page = await pageOf(world, () => "ann"), event = { type: "keep" };
    const asked = page.ask(event).catch((error: unknown) => error);
    await world.pass(500);
    world.clients[0].reconnect();
    world.own.send({ type: "cancel" });
    const { code, isUncertain, id } = await world.sim.settle<any>(asked);
    assert.deepEqual([code, isUncertain], ["closed", true]);
    assert.equal(await world.sim.settle(page.ask(event, { id })), "cancelled");
  });

  Deno.test(`${name}: the next user's view shows no edit of the user before`, async () => {
    await using world: any = await room(
      { ...options, identify },
      {
        authorize: ({ event }: any) =>
          event?.n !== "ann" || world.sleep(3_000).then(() => true),
      },
    );
    let user = "bob";
    const page = await pageOf(world, () => user), seen: unknown[] = [];
    const store: any = optimistic(page, (_, { n }: any): any => ({ by: n }));
    for (const next of ["ann", "bob"]) {
      store.send({ type: "move", n: user }).catch(() => {});
      await world.pass(500);
      user = next, world.clients[0].reconnect();
    }
    store.subscribe((view: any) => view && seen.push(view.by));
    await world.pass(1_500);
    assert.deepEqual(new Set(seen), new Set([undefined]));
  });
}

Deno.test("new headers don't repeat a call that has failed after its event was processed", async () => {
  let token = 0;
  await using world = await room(
    {},
    { authorize: ({ event }: any) => Boolean(event) || assert.fail("expired") },
  );
  const page = await pageOf(world, () => token++);
  await assert.rejects(world.sim.settle(page.ask({ type: "move", n: 1 })), {
    code: "internal",
    isUncertain: true,
  });
  assert.equal(world.paths.filter((path) => path === "ask").length, 1);
});

Deno.test("a token that expires within a batch fails no event of a durable actor", async () => {
  let token = "old";
  await using world = await served(
    { batches: true, identify: () => "ann" },
    {
      authorize({ request, event }: any) {
        if (event?.cents === 2) token = "new";
        return request.headers.get("user") === token;
      },
    },
  );
  const actor = world.client(() => token).actor("account", "1");
  await world.settle(actor.snapshot());
  await world.settle(
    Promise.all([1, 2, 4].map((cents) => actor.send({ ...deposit, cents }))),
  );
  assert.equal((await world.settle(actor.snapshot())).context.cents, 7);
});

Deno.test("components drop the earlier user's view at reconnect(), even if no server answers", async () => {
  await using world = await room({ identify });
  const page = await pageOf(world, () => "ann"), first = page.getSnapshot();
  const shown: unknown[] = [], plain: unknown[] = [];
  // This is how React subscribes.
  const changed = () => shown[0] = page.getSnapshot();
  page.subscribe({ next: changed, error: changed });
  page.subscribe((view: unknown) => plain.push(view));
  world.network = () => new Promise(() => {});
  const loading = world.page(), unmounted = prerendered(page, first);
  prerendered(page, undefined).subscribe((view) => shown[1] = view);
  prerendered(loading, first).subscribe((view) => shown[2] = view);
  await world.pass(10);
  assert.equal(shown.filter(Boolean).length, 3);
  for (const client of world.clients) client.reconnect();
  unmounted.subscribe((view) => shown[3] = view);
  await world.pass(10);
  assert.deepEqual(shown, Array(4).fill(undefined));
  assert.deepEqual(plain, [first, undefined]);
});

Deno.test("an observer like that of Vue gets undefined when the user loses access", async () => {
  let mayRead = true;
  await using world = await room({ identify }, { authorize: () => mayRead });
  const page = await pageOf(world, () => "ann"),
    seen: unknown[] = [],
    ignore = () => {};
  page.subscribe({
    next: (view: any) => seen.push(view?.moves),
    error: ignore,
    complete: ignore,
  });
  mayRead = false;
  await world.sim.settle(reauthorize(world.nodes[0]!, "ann"));
  await world.pass(2_000);
  assert.deepEqual(seen, [0, undefined]);
});

Deno.test("the reply of a spawned actor doesn't arrive after reconnect()", async () => {
  await using world = await served();
  world.apis.pop();
  world.nodes[0].spawn("till", account);
  const client = world.client();
  world.network = (_, pass) => pass().finally(client.reconnect);
  await assert.rejects(
    world.settle(client.actor("till").ask({ type: "silent" })),
    { code: "closed", isUncertain: true },
  );
});
