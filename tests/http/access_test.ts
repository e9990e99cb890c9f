import assert from "node:assert/strict";
import type { Scope } from "../../src/http/route.ts";
import { routes } from "../../src/http/routes/mod.ts";
import { delayedMax, freeFailures } from "../../src/http/access/logins.ts";
import {
  as,
  basic,
  office,
  RestWorld,
  type Sent,
  users,
} from "./rest_world.ts";

/** The users that may call the routes of each scope. */
const allowed: Readonly<Record<Scope, readonly string[]>> = {
  public: ["nobody", "rest", "root", "reader", "scraper", "owner", "other"],
  read: ["rest", "root", "reader"],
  metrics: ["rest", "root", "reader", "scraper"],
  rest_user: ["rest", "root"],
  superuser: ["root"],
  overlay: ["root", "owner"],
  overlay_read: ["rest", "root", "reader", "owner"],
};

for (const { method, path, scope, tag, body } of routes) {
  Deno.test(`${method} ${path} is only for users of its scope`, async () => {
    await using world = await RestWorld.start();
    const owner = await world.overlay("office");
    const other = await world.overlay("other", {
      ...office,
      port: 7666,
      multicast: { ip: "239.1.2.9" },
    });
    const target = path.replace(":overlay", "office").replace(":window", "1m")
      .replace(":setting", "quarantine_after").replace(":node", "a@b")
      .replace(":topology", "nowhere");
    const everybody = { ...as, owner, other };
    // Allowed users come last, because removing the overlay revokes its token.
    const inOrder = Object.entries(everybody).sort(([one], [two]) =>
      Number(allowed[scope].includes(one)) -
      Number(allowed[scope].includes(two))
    );
    for (const [name, who] of inOrder) {
      if (!world.node.overlays.names().includes("office")) break;
      const sent = { as: who, ...(body && { body: "[]" }), from: name };
      const isStream = path.endsWith("/events");
      const response = isStream
        ? await world.done(world.send(method, target, sent))
        : await world.ask(method, target, sent);
      const { status } = response;
      if (response instanceof Response) await response.body?.cancel();
      const what = `${name}: ${status}`;
      if (allowed[scope].includes(name)) {
        assert(![401, 403, 412].includes(status), what);
      } else if (tag === "gossiperl" || name === "nobody") {
        assert.equal(status, 401, what);
      } else {
        assert.equal(status, 403, what);
      }
    }
  });
}

Deno.test("almost correct credentials are refused", async () => {
  const nearly = [
    basic("rest", "rest-passwor"),
    basic("rest", "rest-password "),
    basic("rest", "REST-password"),
    basic("rest", ""),
    basic("", "rest-password"),
    basic("root", "rest-password"),
    basic("rest", "root-password"),
    basic("", ""),
    { authorization: "Basic" },
    { authorization: "Basic !!!" },
    { authorization: `Basic ${btoa("nocolon")}` },
    { authorization: `Basic ${btoa("\xff:\xfe")}` },
    { authorization: "Digest abc" },
    { authorization: "Bearer " },
    { authorization: "Bearer x" },
    { "x-session-token": "" },
    { "x-session-token": "protected" },
    { "x-session-token": "undefined" },
  ];
  await using world = await RestWorld.start();
  for (const [index, who] of nearly.entries()) {
    const { status } = await world.ask("GET", "/overlays", {
      as: who as Record<string, string>,
      from: `10.1.0.${index}`,
    });
    assert.equal(status, 401, JSON.stringify(who));
  }
  const right = await world.ask("GET", "/overlays", { as: as.rest });
  assert.equal(right.status, 200);
});

Deno.test("correct credentials are accepted at once, however many logins failed from the same address", async () => {
  await using world = await RestWorld.start();
  const from = "10.0.0.66";
  const statusOf = async (who: Record<string, string>, path = "/overlays") =>
    (await world.send("GET", path, { as: who, from })).status;
  const guesses = Array.from(
    { length: 200 },
    (_, i) => statusOf(basic("rest", `guess ${i}`)),
  );
  assert.equal(await statusOf(as.rest), 200);
  assert.equal(await statusOf(as.root, "/tokens"), 200);
  assert.equal(await statusOf(as.reader, "/v1/node"), 200);
  const owner = await world.overlay();
  assert.equal(await statusOf(owner, "/v1/overlays/office"), 200);
  await world.done(Promise.all(guesses));
});

Deno.test("after five failed logins, wrong credentials from an address get an ever longer delay", async () => {
  await using world = await RestWorld.start();
  const delayOf = async (from: string) => {
    const beganAtMs = world.sim.clock.nowMs();
    const who = basic("rest", "guess");
    const { status } = await world.ask("GET", "/overlays", { as: who, from });
    assert.equal(status, 401);
    return world.sim.clock.nowMs() - beganAtMs;
  };
  const delays = [];
  for (let i = 0; i < 12; i++) delays.push(await delayOf("10.0.0.66"));
  assert.deepEqual(
    delays,
    [0, 0, 0, 0, 0, 1_000, 2_000, 4_000, 8_000, 16_000, 16_000, 16_000],
  );
  assert.equal(await delayOf("10.0.0.67"), 0);
  const refusals = world.events.filter(({ type }) => type === "logins_refused");
  assert.deepEqual(refusals.map(({ atMs: _, ...rest }) => rest), [
    { type: "logins_refused", address: "10.0.0.66", failures: 5 },
  ]);
});

Deno.test("when too many responses are delayed, further wrong credentials get 429 at once", async () => {
  await using world = await RestWorld.start();
  const guess = () =>
    world.send("GET", "/overlays", {
      as: basic("rest", "x"),
      from: "10.0.0.6",
    });
  const first = Array.from({ length: freeFailures + delayedMax }, guess);
  const refused = await guess();
  assert.equal(refused.status, 429);
  assert.equal(refused.headers.get("retry-after"), "16");
  const answers = await world.done(Promise.all(first));
  assert(answers.every(({ status }) => status === 401));
  assert.equal((await world.done(guess())).status, 401);
});

Deno.test("a stopping node sends delayed responses at once, and leaves no timer behind", async () => {
  const world = await RestWorld.start();
  const sent = { as: basic("rest", "x"), from: "10.0.0.6" };
  const answers = Array.from(
    { length: freeFailures + 3 },
    () => world.send("GET", "/overlays", sent),
  );
  await world.sim.advanceAsync(0);
  await world.node.stop();
  for (const { status } of await Promise.all(answers)) {
    assert.equal(status, 401);
  }
  assert.equal(world.sim.clock.timersWaiting, 0);
});

Deno.test("a request without credentials is not a failed login", async () => {
  await using world = await RestWorld.start();
  for (let i = 0; i < 20; i++) {
    assert.equal((await world.ask("GET", "/overlays")).status, 401);
  }
  assert.equal(
    (await world.ask("GET", "/overlays", { as: as.rest })).status,
    200,
  );
});

Deno.test("no response and no event contains a password", async () => {
  await using world = await RestWorld.start();
  const texts: string[] = [];
  for (const [index, { method, path, body }] of routes.entries()) {
    if (path.endsWith("/events")) continue;
    const sent = {
      as: basic("rest", "the-wrong-one"),
      // Few from each address, to avoid delays.
      from: `10.0.0.${index}`,
      ...(body && { json: office }),
    };
    texts.push((await world.ask(method, path, sent)).text);
  }
  texts.push(JSON.stringify(world.events));
  for (const hidden of ["the-wrong-one", "rest-password", "horse", "hush"]) {
    assert(!texts.some((text) => text.includes(hidden)), hidden);
  }
});

Deno.test("a node with only a metrics token serves its metrics, and says what other routes lack", async () => {
  await using world = await RestWorld.start({
    metrics_token: users.metrics_token,
  });
  const statusOf = async (path: string, who: Sent["as"] = {}) =>
    (await world.ask("GET", path, { as: who })).status;
  assert.equal(await statusOf("/metrics", as.scraper), 200);
  assert.equal(await statusOf("/metrics"), 401);
  assert.equal(await statusOf("/v1/events", as.scraper), 412);
});
