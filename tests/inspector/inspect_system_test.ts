import assert from "node:assert/strict";
import { createServer } from "node:http";
import { type AnyActor, createActor, createMachine } from "xstate";
import {
  inspect,
  type InspectOptions,
  inspectSystem,
} from "../../src/inspector/mod.ts";
import { sessionIdOf, startTree, supervisor } from "../../src/otp/mod.ts";
import { webServer } from "../support/web_server.ts";
import { lamp } from "./watch/viewers.ts";
import { requestFor, StreamReader } from "./server/site.ts";

const token = "a token that nobody guesses";

Deno.test("inspectSystem() shows a plain XState program over HTTP", async () => {
  using program = inspectedProgram();
  const inspector = inspectSystem(program.actor, { token: false });
  await using server = await webServer(inspector);
  const base = `${server.url}/`;
  const page = await fetch(base);
  assert.match(await page.text(), /page\.js/);
  const reader = new StreamReader(await fetch(`${base}inspector/stream`));
  await reader.next();
  const { all = [] } = await reader.frame();
  assert.deepEqual(all.map(({ name }) => name), ["program", "lamp"]);
  program.actor.getSnapshot().children.lamp.send({ type: "press" });
  const { rows = [] } = await reader.frame();
  assert.deepEqual(rows.map(({ value }) => value), ["on"]);
  inspector.close();
  inspector.close();
  assert.equal((await reader.next())?.event, "bye");
  assert.equal(await reader.next(), undefined);
});

Deno.test("inspect() prints a link that logs in, and viewers may send events", async () => {
  using program = inspectedProgram();
  await using inspector = await inspect(program.actor);
  assert.match(inspector.url, /\/#token=/);
  const entered = await fetch(inspector.url.replace("#", "?"), {
    redirect: "manual",
  });
  await entered.body?.cancel();
  const cookie = entered.headers.get("set-cookie")!.split(";")[0]!;
  const base = new URL("./", inspector.url);
  assert.equal(base.hostname, "127.0.0.1");
  const headers = { cookie, origin: base.origin };
  const lamp = program.actor.getSnapshot().children.lamp;
  const response = await fetch(new URL("inspector/actions", base), {
    method: "POST",
    headers,
    body: JSON.stringify({
      action: "send",
      id: sessionIdOf(lamp),
      event: { type: "press" },
    }),
  });
  assert.deepEqual(await response.json(), { ok: true });
  assert.equal(lamp.getSnapshot().value, "on");
  const stranger = await fetch(new URL("inspector/about", base));
  await stranger.body?.cancel();
  assert.equal(stranger.status, 401);
});

Deno.test("the page also works at /inspector, without a slash at the end", async () => {
  using program = inspectedProgram();
  using site = siteOf(program.actor, { token });
  const page = await site.inspector(requestFor("/tools/inspector"));
  assert.match(await page.text(), /src="\.\/inspector\/page\.js"/);
  const login = `/tools/inspector?token=${encodeURIComponent(token)}`;
  const { headers } = await site.inspector(requestFor(login));
  assert.equal(headers.get("location"), "./inspector");
});

Deno.test("the listener serves the inspector by node:http", async () => {
  using program = inspectedProgram();
  const inspector = inspectSystem(program.actor, { token: false });
  const server = createServer(inspector.listener);
  const listening = Promise.withResolvers<void>();
  server.listen(0, "127.0.0.1", listening.resolve);
  await listening.promise;
  const { port } = server.address() as { readonly port: number };
  const base = `http://127.0.0.1:${port}/inspector`;
  const reader = new StreamReader(await fetch(`${base}/stream`));
  const { data } = (await reader.next())!;
  const { viewer } = data as { readonly viewer: string };
  const chosen = { method: "POST", body: "{}" };
  const options = await fetch(`${base}/viewers/${viewer}`, chosen);
  assert.equal(options.status, 204);
  inspector.close();
  while (await reader.next()) { /* until the end */ }
  const closed = Promise.withResolvers<unknown>();
  server.close(closed.resolve);
  server.closeAllConnections();
  await closed.promise;
});

Deno.test("requests from other sites and with unknown host names are refused", async () => {
  using program = inspectedProgram();
  using site = siteOf(program.actor, { hosts: ["lamp.example"] });
  const link = { "sec-fetch-site": "cross-site", "sec-fetch-mode": "navigate" };
  const trials: [url: string, headers: HeadersInit, status: number][] = [
    ["http://127.0.0.1:8080", {}, 200],
    ["http://127.9.9.9:8080", {}, 200],
    ["http://[::1]:8080", {}, 200],
    ["http://localhost:8080", {}, 200],
    ["http://app.localhost:8080", {}, 200],
    ["http://lamp.example", {}, 200],
    ["http://evil.example:8080", {}, 421],
    ["http://127.0.0.1.evil.example:8080", {}, 421],
    ["http://192.0.2.7:8080", {}, 421],
    ["http://127.0.0.1:8080", { origin: "http://127.0.0.1:8080" }, 200],
    ["http://127.0.0.1:8080", { origin: "http://127.0.0.1:9090" }, 403],
    ["http://127.0.0.1:8080", { origin: "null" }, 403],
    ["http://127.0.0.1:8080", { "sec-fetch-site": "same-origin" }, 200],
    ["http://127.0.0.1:8080", { "sec-fetch-site": "same-site" }, 403],
    ["http://127.0.0.1:8080", { "sec-fetch-site": "cross-site" }, 403],
    ["http://127.0.0.1:8080", link, 403],
  ];
  for (const [url, headers, status] of trials) {
    const request = new Request(`${url}/inspector/about`, { headers });
    const answer = await site.inspector(request);
    await answer.text();
    assert.equal(answer.status, status, `${url} ${JSON.stringify(headers)}`);
  }
  const page = await site.inspector(requestFor("/", { headers: link }));
  assert.equal(page.status, 200);
  const body = { action: "restart", id: "x:1" };
  const posted = requestFor("/inspector/actions", { body, headers: link });
  assert.equal((await site.inspector(posted)).status, 403);
});

Deno.test("the link with the token logs in and redirects to an address without it", async () => {
  using program = inspectedProgram();
  using site = siteOf(program.actor, { token });
  const { inspector } = site;
  assert.equal((await inspector(requestFor("/"))).status, 200);
  assert.equal((await inspector(requestFor("/inspector/about"))).status, 401);
  const wrong = await inspector(
    requestFor("/?token=a+token+that+somebody+guesses"),
  );
  assert.equal(wrong.status, 401);
  assert.equal(wrong.headers.get("set-cookie"), null);
  const right = await inspector(
    requestFor(`/?token=${encodeURIComponent(token)}`),
  );
  assert.equal(right.status, 303);
  assert.equal(right.headers.get("location"), "./");
  const cookie = right.headers.get("set-cookie")!;
  assert.match(
    cookie,
    /^inspector-8080=[0-9a-f]{64}; .*HttpOnly; SameSite=Strict$/,
  );
  assert(!cookie.includes("token"));
  const headers = { cookie: `other=1; ${cookie.split(";")[0]}` };
  const about = await inspector(requestFor("/inspector/about", { headers }));
  assert.equal((await about.json()).login, true);
  const out = await inspector(
    requestFor("/inspector/logout", { headers, body: {} }),
  );
  assert.equal(out.status, 204);
  assert.match(out.headers.get("set-cookie")!, /=; .*Max-Age=0$/);
  const after = await inspector(requestFor("/inspector/about", { headers }));
  assert.equal(after.status, 401);
});

Deno.test("two programs behind one proxy keep each other's sessions", async () => {
  using program = inspectedProgram();
  using site = siteOf(program.actor, { token });
  const foreign = "a".repeat(64);
  const post = async (path: string, cookie: string): Promise<string> => {
    const sent = { body: { token }, headers: { cookie } };
    const { headers } = await site.inspector(
      requestFor(`/inspector/${path}`, sent),
    );
    return headers.get("set-cookie")!.split(";")[0]!;
  };
  const both = await post("login", `inspector-8080=${foreign}`);
  assert.deepEqual(both.split(".").slice(1), [foreign]);
  assert.equal(await post("logout", both), `inspector-8080=${foreign}`);
});

Deno.test("the login form accepts only the token", async () => {
  using program = inspectedProgram();
  using site = siteOf(program.actor, { token });
  const login = async (body: unknown) => {
    const answer = await site.inspector(
      requestFor("/inspector/login", { body }),
    );
    return [answer.status, answer.headers.has("set-cookie")];
  };
  assert.deepEqual(await login({ token }), [204, true]);
  for (const given of [{ token: "" }, { token: 7 }, { token: `${token}!` }]) {
    assert.deepEqual(await login(given), [401, false]);
  }
  assert.deepEqual(await login({ name: "ann", password: token }), [401, false]);
  assert.deepEqual(await login("{"), [400, false]);
});

Deno.test("the oldest session ends when there are too many", async () => {
  using program = inspectedProgram();
  using site = siteOf(program.actor, { token });
  const cookies: string[] = [];
  for (let count = 0; count <= 64; count++) {
    const login = requestFor("/inspector/login", { body: { token } });
    const { headers } = await site.inspector(login);
    cookies.push(headers.get("set-cookie")!.split(";")[0]!);
  }
  const statusOf = async (cookie: string) =>
    (await site.inspector(
      requestFor("/inspector/about", { headers: { cookie } }),
    ))
      .status;
  assert.deepEqual(
    [await statusOf(cookies[0]!), await statusOf(cookies[1]!)],
    [401, 200],
  );
});

Deno.test("inspectSystem() throws without a token, also if its variable isn't set", () => {
  using program = inspectedProgram();
  for (
    const options of [
      undefined,
      {},
      { token: undefined },
      { token: null },
      { token: true },
    ]
  ) {
    assert.throws(() => inspectSystem(program.actor, options as never), {
      name: "TypeError",
      message: /needs a token.*token: false/,
    });
  }
  assert.throws(() => inspectSystem(program.actor, { token: "" }), RangeError);
});

Deno.test("a placeholder is no token", () => {
  using program = inspectedProgram();
  for (const token of ["${INSPECTOR_TOKEN}", "[object Promise]"]) {
    assert.throws(() => inspectSystem(program.actor, { token }), {
      name: "RangeError",
      message: /^token: .*placeholder.*Give the secret itself/,
    });
  }
});

Deno.test("a short token throws", () => {
  using program = inspectedProgram();
  assert.throws(() => inspectSystem(program.actor, { token: "123" }), {
    name: "RangeError",
    message: /16 characters/,
  });
});

Deno.test("actors can be restarted only if that is allowed and they have a supervisor", async () => {
  const children = [{ id: "hall", logic: lamp }];
  const logic = supervisor({ id: "app", strategy: "one_for_one", children });
  for (const allow of [{}, { restart: true }]) {
    const tree = startTree(logic);
    const { inspector } = siteOf(tree.root, { allow });
    const act = async (ref: Parameters<typeof sessionIdOf>[0]) => {
      const body = { action: "restart", id: sessionIdOf(ref) };
      return (await inspector(requestFor("/inspector/actions", { body })))
        .status;
    };
    const { hall } = tree.root.getSnapshot().children;
    const expected = allow.restart ? [200, 409] : [403, 403];
    assert.deepEqual([await act(hall), await act(tree.root)], expected);
    assert.equal(
      tree.root.getSnapshot().children.hall === hall,
      !allow.restart,
    );
    inspector.close();
    tree.stop();
  }
});

Deno.test("a root without an id is shown by its system id or its machine's id", async () => {
  const machine = createMachine({ id: "job" });
  const names = [
    [createActor(machine), "job"],
    [createActor(machine, { systemId: "night" }), "night"],
    [createActor(machine, { id: "tonight" }), "tonight"],
  ] as const;
  for (const [actor, name] of names) {
    actor.start();
    using site = siteOf(actor, {});
    const about = await site.inspector(requestFor("/inspector/about"));
    assert.equal((await about.json()).title, name);
    const stream = await site.inspector(requestFor("/inspector/stream"));
    const reader = new StreamReader(stream);
    await reader.next();
    const { all = [] } = await reader.frame();
    assert.deepEqual(all.map(({ name }) => name), [name]);
    actor.stop();
  }
});

Deno.test("the page has the program's name, and shows no other program", async () => {
  using program = inspectedProgram();
  for (const title of [undefined, "Lamps"]) {
    using site = siteOf(program.actor, title === undefined ? {} : { title });
    const answer = await site.inspector(requestFor("/inspector/about"));
    const about = await answer.json();
    assert.equal(about.title, title ?? "program");
    assert.deepEqual(about.nodes, [{ name: about.title, isSelf: true }]);
    assert.deepEqual(about.viewer, {
      name: "anyone",
      may: { restart: false, crash: false, send: false, debug: false },
    });
    const other = await site.inspector(
      requestFor("/inspector/stream?node=other"),
    );
    assert.equal(other.status, 404);
  }
});

/** A plain XState program: a root with a lamp. */
function inspectedProgram(): Disposable & { readonly actor: AnyActor } {
  const machine = createMachine({
    id: "program",
    invoke: { src: lamp as never, id: "lamp" },
  });
  const actor = createActor(machine, { id: "program" }).start();
  return {
    actor: actor as AnyActor,
    [Symbol.dispose]: () => void actor.stop(),
  };
}

function siteOf(
  actor: Parameters<typeof inspectSystem>[0],
  options: Partial<InspectOptions>,
) {
  const inspector = inspectSystem(actor, { token: false, ...options });
  return { inspector, [Symbol.dispose]: () => inspector.close() };
}
