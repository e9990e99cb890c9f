import assert from "node:assert/strict";
import * as fc from "fast-check";
import { sessionMsMax, sessionsMax } from "../../src/http/access/sessions.ts";
import { keepAliveMs } from "../../src/inspector/server/event_stream.ts";
import { as, basic, holder, office, RestWorld, users } from "./rest_world.ts";

const token = "inspector-token-of-at-least-32-characters";

/** Headers of the inspector's own page. */
const own = {
  origin: "http://127.0.0.1:8080",
  "sec-fetch-site": "same-origin",
};

function started(more: object = {}): Promise<RestWorld> {
  return RestWorld.start({ ...users, inspector_token: token, ...more });
}

/** Calls a route of the inspector. The OpenAPI document doesn't have these. */
async function call(
  world: RestWorld,
  ...sent: Parameters<RestWorld["send"]>
): Promise<{ status: number; headers: Headers; text: string }> {
  const response = await world.done(world.send(...sent));
  const { status, headers } = response;
  return { status, headers, text: await response.text() };
}

/** Logs in and returns the cookie as a header. */
async function cookieOf(world: RestWorld, json: unknown, from = "127.0.0.1") {
  const sent = { json, headers: own, from };
  const response = await world.done(
    world.send("POST", "/inspector/login", sent),
  );
  assert.equal(response.status, 204, await response.text());
  return { cookie: pairOf(response) };
}

function pairOf({ headers }: Response): string {
  return headers.get("set-cookie")!.split(";")[0]!;
}

async function about(world: RestWorld, headers: Record<string, string>) {
  const response = await world.done(
    world.send("GET", "/inspector/about", { headers }),
  );
  const text = await response.text();
  // deno-lint-ignore no-explicit-any -- tests read its fields
  const json: any = JSON.parse(text);
  return { status: response.status, headers: response.headers, json };
}

Deno.test("the page is public and contains no data of the node", async () => {
  await using world = await started();
  for (const method of ["GET", "HEAD"]) {
    // Not in virtual time, because decompressing the page takes real time.
    const response = await world.send(method, "/");
    assert.equal(response.status, 200);
    assert.match(response.headers.get("content-type")!, /^text\/html/);
    assert.match(
      response.headers.get("content-security-policy")!,
      /^default-src 'none'; script-src 'self';.*frame-ancestors 'none'$/,
    );
    assert.equal(response.headers.get("x-frame-options"), "DENY");
    assert(!(await response.text()).includes(world.node.name));
  }
});

Deno.test("a program that accepts only JSON gets 404 in place of the page", async () => {
  await using world = await started();
  const answer = await world.ask("GET", "/", {
    headers: { accept: "application/json" },
  });
  assert.equal(answer.status, 404);
});

Deno.test("all data of the node requires a login, and browsers don't open their own login window", async () => {
  await using world = await started();
  const paths: [string, string][] = [
    ["GET", "/inspector/about"],
    ["GET", "/inspector/stream"],
    ["GET", "/inspector/charts/socket"],
    ["POST", "/inspector/viewers/x"],
    ["POST", "/inspector/actions"],
  ];
  const shown = [{}, basic("root", "wrong"), { cookie: "rookery-8080=x" }];
  for (const [method, path] of paths) {
    for (const headers of shown) {
      const answer = await call(world, method, path, { headers });
      assert.equal(answer.status, 401, path);
      assert.equal(answer.headers.get("www-authenticate"), "Rookery");
    }
  }
});

Deno.test("a login sets a cookie that scripts can't read and other sites can't send", async () => {
  await using world = await started();
  const json = { name: "root", password: "root-password" };
  const response = await world.done(
    world.send("POST", "/inspector/login", { json, headers: own }),
  );
  const [pair, ...attributes] = response.headers.get("set-cookie")!.split("; ");
  assert.match(pair!, /^rookery-8080=[0-9a-f]{64}$/);
  assert.deepEqual(attributes, [
    ...["Path=/", "HttpOnly", "SameSite=Strict"],
    `Max-Age=${sessionMsMax / 1_000}`,
  ]);
  const { status, json: known } = await about(world, { cookie: pair! });
  assert.equal(status, 200);
  assert.deepEqual(known, {
    version: 1,
    title: world.node.name,
    viewer: {
      name: "root",
      may: { restart: true, crash: false, send: true, debug: true },
    },
    program: "actors",
    nodes: [{ name: world.node.name, isSelf: true }],
    login: true,
  });
});

Deno.test("with TLS the cookie is secure and limited to this host", async () => {
  await using world = await started();
  const base = "https://node.example:8443";
  const response = await world.done(world.send("POST", "/inspector/login", {
    json: { token: users.read_token },
    base,
    headers: { origin: base },
  }));
  const set = response.headers.get("set-cookie")!;
  assert.match(set, /^__Host-rookery-8443=[0-9a-f]{64}; Path=\/;.*; Secure$/);
});

Deno.test("all users who may read can open the inspector, and the superuser can also restart actors", async () => {
  await using world = await started();
  const nothing = { restart: false, crash: false, send: false, debug: false };
  const logins: [unknown, string, object][] = [
    [{ name: "rest", password: "rest-password" }, "rest", nothing],
    [{ token: users.read_token }, "reader", nothing],
    [{ token }, "root", {
      restart: true,
      crash: false,
      send: true,
      debug: true,
    }],
  ];
  for (const [login, name, may] of logins) {
    const { json } = await about(world, await cookieOf(world, login));
    assert.deepEqual(json.viewer, { name, may });
  }
  const { json } = await about(world, as.reader);
  assert.deepEqual(json.viewer, { name: "reader", may: nothing });
});

Deno.test("the metrics token gives no access to the inspector", async () => {
  await using world = await started();
  const token = users.metrics_token;
  const refused = await call(world, "POST", "/inspector/login", {
    json: { token },
    headers: own,
  });
  assert.equal(refused.status, 403);
  const linked = await call(world, "GET", `/?token=${token}`);
  assert.equal(linked.headers.get("set-cookie"), null);
  assert.equal((await about(world, as.scraper)).status, 403);
});

Deno.test("an overlay's token gives no access to the inspector", async () => {
  await using world = await started();
  const { "x-session-token": secret = "" } = await world.overlay(
    "office",
    office,
  );
  const refused = await call(world, "POST", "/inspector/login", {
    json: { token: secret },
    headers: own,
  });
  assert.equal(refused.status, 403);
  assert.equal((await about(world, holder(secret))).status, 403);
});

Deno.test("an invalid login is refused, and the error doesn't repeat it", async () => {
  await using world = await started();
  const bodies: unknown[] = [
    ...[{}, [], null, 1, { name: "root" }, { token: 1 }],
    { name: "root", password: "hush-hush", more: 1 },
    { token: "hush-hush".repeat(200) },
  ];
  for (const json of bodies) {
    const answer = await call(world, "POST", "/inspector/login", {
      json,
      headers: own,
    });
    assert.equal(answer.status, 400);
    assert(!answer.text.includes("hush"));
  }
  const text = await call(world, "POST", "/inspector/login", {
    body: "hush-hush",
    headers: own,
  });
  assert.equal(text.status, 400);
  assert(!text.text.includes("hush"));
});

Deno.test("the body of a login has at most 4 KiB", async () => {
  await using world = await started();
  const login = JSON.stringify({ token: "x" });
  for (const [bytes, status] of [[4_096, 401], [4_097, 413]] as const) {
    const body = login.padEnd(bytes);
    const answer = await call(world, "POST", "/inspector/login", {
      body,
      headers: own,
    });
    assert.equal(answer.status, status);
  }
});

Deno.test("failed logins to the API and the inspector count together, and correct ones are never delayed", async () => {
  await using world = await started();
  const from = "10.0.0.66";
  const guess = (password: string) => {
    const json = { name: "root", password };
    return call(world, "POST", "/inspector/login", {
      json,
      headers: own,
      from,
    });
  };
  for (let i = 0; i < 3; i++) assert.equal((await guess(`${i}`)).status, 401);
  for (let i = 0; i < 2; i++) {
    const sent = { as: basic("root", `guess ${i}`), from };
    assert.equal((await world.ask("GET", "/tokens", sent)).status, 401);
  }
  const beganAtMs = world.sim.clock.nowMs();
  assert.equal((await guess("root-password")).status, 204);
  await cookieOf(world, { token }, from);
  assert.equal(world.sim.clock.nowMs(), beganAtMs);
  assert.equal((await guess("wrong")).status, 401);
  assert.equal(world.sim.clock.nowMs(), beganAtMs + 1_000);
});

Deno.test("the printed link logs in and redirects to an address without the token", async () => {
  await using world = await started();
  const enter = (path: string, headers = {}) =>
    world.done(world.send("GET", path, { headers }));
  const response = await enter(`/?token=${token}`, {
    "sec-fetch-site": "none",
    "sec-fetch-mode": "navigate",
  });
  assert.equal(response.status, 303);
  assert.equal(response.headers.get("location"), "./");
  assert.equal(response.headers.get("referrer-policy"), "no-referrer");
  const { json } = await about(world, { cookie: pairOf(response) });
  assert.equal(json.viewer.name, "root");

  const wrong = await enter("/?token=wrong");
  assert.equal(wrong.status, 303, "the page shows its login form");
  assert.equal(wrong.headers.get("set-cookie"), null);
  const linked = await enter(`/?token=${token}`, {
    "sec-fetch-site": "cross-site",
    "sec-fetch-mode": "navigate",
  });
  assert.equal(linked.status, 303);
  assert.equal(
    linked.headers.get("set-cookie"),
    null,
    "a link on another site logged in",
  );
});

Deno.test("links on other sites cause no failed logins", async () => {
  await using world = await started();
  const headers = {
    "sec-fetch-site": "cross-site",
    "sec-fetch-mode": "navigate",
  };
  for (let i = 0; i < 20; i++) {
    await world.done(world.send("GET", `/?token=${i}`, { headers }));
  }
  // After five failed logins, the next wrong one would be delayed.
  const beganAtMs = world.sim.clock.nowMs();
  const sent = { as: basic("root", "wrong") };
  assert.equal((await world.ask("GET", "/tokens", sent)).status, 401);
  assert.equal(world.sim.clock.nowMs(), beganAtMs);
});

Deno.test("the token of the link works only for the inspector", async () => {
  await using world = await started();
  const headers = { authorization: `Bearer ${token}` };
  assert.equal((await world.ask("GET", "/tokens", { headers })).status, 401);
});

Deno.test("no other page can use the session, not even one in origins or on another port", async () => {
  await using world = await started({ origins: ["https://ops.example"] });
  const cookie = await cookieOf(world, { token });
  const foreign: Record<string, string>[] = [
    { origin: "https://ops.example", "sec-fetch-site": "cross-site" },
    { origin: "http://127.0.0.1:3000", "sec-fetch-site": "same-site" },
    { "sec-fetch-site": "same-site" },
    { "sec-fetch-site": "cross-site", "sec-fetch-mode": "navigate" },
    { origin: "null" },
  ];
  const paths: [string, string][] = [
    ["GET", "/inspector/about"],
    ["GET", "/inspector/stream"],
    ["POST", "/inspector/actions"],
    ["POST", "/inspector/viewers/x"],
    ["POST", "/inspector/login"],
    ["POST", "/inspector/logout"],
  ];
  for (const [method, path] of paths) {
    for (const headers of foreign) {
      const response = await world.done(
        world.send(method, path, { headers: { ...cookie, ...headers } }),
      );
      const what = `${method} ${path} ${JSON.stringify(headers)}`;
      assert.equal(response.status, 403, what);
      await response.body?.cancel();
    }
  }
  assert.equal((await about(world, cookie)).status, 200, "still logged in");
});

Deno.test("a login works behind a proxy that terminates TLS", async () => {
  const origin = "https://ops.example";
  await using world = await started({
    hosts: ["ops.example"],
    origins: [origin],
  });
  const sent = {
    json: { token },
    base: "http://ops.example",
    headers: { origin, "sec-fetch-site": "same-origin" },
  };
  const response = await world.done(
    world.send("POST", "/inspector/login", sent),
  );
  assert.equal(response.status, 204);
});

Deno.test("a logout ends the session and its streams", async () => {
  await using world = await started();
  const cookie = await cookieOf(world, { token });
  const stream = await world.done(
    world.send("GET", "/inspector/stream", { headers: cookie }),
  );
  assert.equal(stream.headers.get("content-type"), "text/event-stream");
  const received = stream.text();
  const { status, headers } = await world.done(
    world.send("POST", "/inspector/logout", { headers: { ...cookie, ...own } }),
  );
  assert.equal(status, 204);
  assert.match(headers.get("set-cookie")!, /^rookery-8080=; .*Max-Age=0/);
  assert.match(
    await world.done(received),
    /^event: bye\ndata: .*session has ended/m,
  );
  assert.equal((await about(world, cookie)).status, 401);
});

Deno.test("when the node stops, streams end with the reason", async () => {
  await using world = await started();
  const cookie = await cookieOf(world, { token });
  const stream = await world.done(
    world.send("GET", "/inspector/stream", { headers: cookie }),
  );
  const received = stream.text();
  await world.node.stop();
  assert.match(await received, /^event: bye\ndata: .*HTTP server has stopped/m);
});

Deno.test("sessions end after a week, or when there are too many, least recently used first", async () => {
  await using world = await started();
  const first = await cookieOf(world, { token });
  const second = await cookieOf(world, { token });
  for (let i = 2; i < sessionsMax; i++) await cookieOf(world, { token });
  assert.equal((await about(world, first)).status, 200);
  await cookieOf(world, { token });
  assert.equal((await about(world, second)).status, 401);
  assert.equal((await about(world, first)).status, 200);
  await world.sim.advanceAsync(sessionMsMax);
  assert.equal((await about(world, first)).status, 401);
});

Deno.test("many logins of a reader don't end the superuser's session", async () => {
  await using world = await started();
  const root = await cookieOf(world, { token });
  const reader = { token: users.read_token };
  const first = await cookieOf(world, reader);
  for (let i = 0; i < sessionsMax; i++) await cookieOf(world, reader);
  assert.equal((await about(world, root)).status, 200);
  assert.equal((await about(world, first)).status, 401);
});

Deno.test("many sessions of one user leave room for several of another", async () => {
  await using world = await started();
  const reader = { token: users.read_token };
  for (let i = 0; i < sessionsMax; i++) await cookieOf(world, reader);
  const first = await cookieOf(world, { token });
  const second = await cookieOf(world, { token });
  assert.equal((await about(world, first)).status, 200);
  assert.equal((await about(world, second)).status, 200);
});

Deno.test("a changed password ends the sessions of that user only", async () => {
  await using world = await started();
  const root = await cookieOf(world, {
    name: "root",
    password: "root-password",
  });
  const rest = await cookieOf(world, {
    name: "rest",
    password: "rest-password",
  });
  await world.done(world.node.reconfigureHttp({
    ...users,
    inspector_token: token,
    superuser: { username: "root", password: "another" },
  }));
  assert.equal((await about(world, root)).status, 401);
  assert.equal((await about(world, rest)).status, 200);
});

Deno.test("streams end when the password changes that opened them, by session or by request", async () => {
  await using world = await started();
  const cookie = await cookieOf(world, {
    name: "root",
    password: "root-password",
  });
  const received = [];
  for (const headers of [cookie, as.root, as.rest]) {
    const stream = await world.done(
      world.send("GET", "/inspector/stream", { headers }),
    );
    assert.equal(stream.status, 200);
    received.push(stream.text());
  }
  await world.done(world.node.reconfigureHttp({
    ...users,
    inspector_token: token,
    superuser: { username: "root", password: "another" },
  }));
  await world.sim.advanceAsync(keepAliveMs + 1_000);
  const [bySession, byPassword, other] = received;
  for (const text of [bySession!, byPassword!]) {
    assert.match(await text, /^event: bye\ndata: .*session has ended/m);
  }
  await world.node.stop();
  assert.match(await other!, /^event: bye\ndata: .*HTTP server has stopped/m);
});

Deno.test("no request causes an internal error", async () => {
  await using world = await started({ superuser: null });
  const cookie = await cookieOf(world, { token });
  const word = fc.constantFrom(
    ...["login", "logout", "about", "stream", "viewers", "charts", "actions"],
    ...["page.js", "", "..", "%", "%2e%2e", "inspector", "\u{1f600}"],
  );
  const text = fc.oneof(
    fc.json(),
    fc.string(),
    fc.constantFrom('{"__proto__":1}', '{"action":"restart","id":"x:0"}'),
  );
  await fc.assert(
    fc.property(
      fc.constantFrom("GET", "HEAD", "POST", "PUT", "DELETE", "OPTIONS"),
      fc.array(word, { maxLength: 3 }),
      fc.dictionary(fc.constantFrom("node", "format", "token"), fc.string()),
      text,
      fc.constantFrom({}, cookie, { cookie: "rookery-8080=; =;;rookery-8080" }),
      async (method, words, query, body, headers) => {
        const path = `/inspector/${words.join("/")}?${new URLSearchParams(
          query,
        )}`;
        const hasBody = method !== "GET" && method !== "HEAD";
        // Each from its own address, so that failed logins delay nobody else.
        const sent = { headers, ...(hasBody && { body }), from: body };
        const response = await world.send(method, path, sent);
        await response.body?.cancel();
        assert(response.status < 500 || response.status === 503, path);
      },
    ),
    { numRuns: 300 },
  );
  assert(!world.events.some(({ type }) => type === "http_failed"));
});

Deno.test("the inspector can be disabled", async () => {
  await using world = await RestWorld.start(
    users,
    undefined,
    undefined,
    undefined,
    {
      inspector: false,
    },
  );
  assert.equal((await world.ask("GET", "/")).status, 404);
  assert.equal((await world.ask("GET", "/inspector/about")).status, 404);
});

Deno.test("only the superuser can restart actors, or crash them if the settings allow it", async () => {
  for (const allow_chaos of [false, true]) {
    await using world = await RestWorld.start(
      ...[users, undefined, undefined, undefined, { allow_chaos }] as const,
    );
    const id = await rowOf(world, "http");
    const act = async (who: Record<string, string>, action: string) => {
      const sent = { as: who, json: { action, id } };
      return (await world.done(world.send("POST", "/inspector/actions", sent)))
        .status;
    };
    for (const action of ["restart", "crash", "debug"]) {
      assert.equal(await act(as.reader, action), 403);
      assert.equal(await act(as.rest, action), 403);
    }
    assert.equal(await act(as.root, "debug"), 409);
    assert.equal(await act(as.root, "crash"), allow_chaos ? 200 : 403);
    const crashed = world.events.some(({ type }) => type === "actor_crashed");
    assert.equal(crashed, allow_chaos);
  }
});

/** Finds an actor's id by its name in the first frame. */
async function rowOf(world: RestWorld, name: string): Promise<string> {
  const response = await world.done(
    world.send("GET", "/inspector/stream", { as: as.reader }),
  );
  const reader = response.body!.pipeThrough(new TextDecoderStream())
    .getReader();
  let text = "";
  while (!text.includes("event: frame")) {
    text += (await world.done(reader.read())).value;
  }
  await reader.cancel();
  const { all } = JSON.parse(/event: frame\ndata: (.*)\n/.exec(text)![1]!);
  return all.find((row: { name: string }) => row.name === name).id;
}

Deno.test("login and logout keep the sessions of other nodes behind the same proxy", async () => {
  await using world = await started();
  const post = async (path: string, cookie: string): Promise<string> => {
    const sent = { json: { token }, headers: { ...own, cookie } };
    return pairOf(
      await world.done(world.send("POST", `/inspector/${path}`, sent)),
    );
  };
  const foreign = "a".repeat(64);
  const first = await post("login", `rookery-8080=${foreign}.junk`);
  const again = await post("login", first);
  assert.deepEqual(again.split(".").slice(1), [foreign]);
  const cookie = again.replace(/=(\w+)\.(\w+)/, "=$2.$1");
  assert.equal((await about(world, { cookie })).status, 200);
  assert.equal(await post("logout", cookie), `rookery-8080=${foreign}`);
  assert.equal((await about(world, { cookie })).status, 401);
  const full = await post("login", `rookery-8080=${`${foreign}.`.repeat(40)}`);
  assert.equal(full.split(".").length, 16);
  assert.equal((await about(world, { cookie: full })).status, 200);
});
