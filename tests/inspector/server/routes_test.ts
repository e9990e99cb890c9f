import assert from "node:assert/strict";
import { keepAliveMs } from "../../../src/inspector/server/event_stream.ts";
import {
  viewersMax,
  viewersPerUserMax,
} from "../../../src/inspector/server/frame_stream.ts";
import type { InspectorSource } from "../../../src/inspector/watch/source.ts";
import { type Inspected, inspected, lamp } from "../watch/viewers.ts";
import { requestFor, routesOf, StreamReader, viewer } from "./site.ts";

const hall = [{ id: "hall", logic: lamp }];

Deno.test("the page's files are public, under any path", async () => {
  using at = inspected(hall);
  const routes = routesOf(at);
  const files = {
    "": "text/html; charset=utf-8",
    "inspector/page.js": "text/javascript; charset=utf-8",
    "inspector/page.css": "text/css; charset=utf-8",
    "inspector/icon.svg": "image/svg+xml",
    "inspector/elk-worker.js": "text/javascript; charset=utf-8",
  };
  for (const mount of ["/", "/debug/", "/a/inspector/"]) {
    for (const [file, type] of Object.entries(files)) {
      const answer = await routes.respond(requestFor(mount + file), undefined);
      assert.equal(answer.status, 200, mount + file);
      assert.equal(answer.headers.get("content-type"), type);
      assert.match(
        answer.headers.get("content-security-policy") ?? "",
        /^default-src 'none'; script-src 'self';.*frame-ancestors 'none'$/,
      );
      assert((await answer.bytes()).length > 100);
    }
  }
});

Deno.test("an actor called inspector has a chart, not the page", async () => {
  using at = inspected([{ id: "inspector", logic: lamp }]);
  const request = requestFor("/inspector/charts/inspector");
  const answer = await routesOf(at).respond(request, viewer);
  const type = answer.headers.get("content-type") ?? "";
  assert.match(type, /json/, await answer.text());
});

Deno.test("a file is compressed for clients that accept gzip, and not sent again to those that have it", async () => {
  using at = inspected(hall);
  const routes = routesOf(at);
  const request = (headers: Readonly<Record<string, string>>) =>
    routes.respond(requestFor("/inspector/page.js", { headers }), undefined);
  const plain = await request({});
  const text = await plain.text();
  for (const encoding of ["gzip", "br, gzip;q=0.5", "gzip, deflate, br"]) {
    const packed = await request({ "accept-encoding": encoding });
    assert.equal(packed.headers.get("content-encoding"), "gzip");
    const unpacked = packed.body!.pipeThrough(new DecompressionStream("gzip"));
    assert.equal(await new Response(unpacked).text(), text);
  }
  for (const encoding of ["br", "gzip;q=0, br", "identity"]) {
    const { headers } = await request({ "accept-encoding": encoding });
    assert.equal(headers.get("content-encoding"), null);
  }
  const etag = plain.headers.get("etag")!;
  const again = await request({ "if-none-match": `"other", ${etag}` });
  assert.deepEqual([again.status, await again.text()], [304, ""]);
});

Deno.test("invalid requests and unknown addresses are refused", async () => {
  using at = inspected(hall);
  const routes = routesOf(at);
  const trials: [Request, number][] = [
    [requestFor("/inspector/nothing"), 404],
    [requestFor("/nothing"), 404],
    [requestFor("/inspector/about/more"), 404],
    [requestFor("/inspector/about", { method: "DELETE" }), 405],
    [requestFor("/inspector/page.js", { body: {} }), 405],
    [requestFor("/inspector/about", { body: {} }), 405],
    [requestFor("/inspector/stream?node=other@10.0.0.2"), 404],
    [requestFor("/inspector/charts"), 404],
    [requestFor("/inspector/charts/unknown"), 404],
    [requestFor("/inspector/charts/%FF"), 404],
    [requestFor("/inspector/charts/lamp?format=png"), 404],
    [requestFor("/inspector/viewers/0123", { body: {} }), 404],
    [requestFor("/inspector/viewers/0123", { body: { selected: 7 } }), 400],
    [requestFor("/inspector/viewers/0123", { body: { facts: "yes" } }), 400],
    [requestFor("/inspector/actions", { body: "{" }), 400],
    [requestFor("/inspector/actions", { body: "7" }), 400],
    [
      requestFor("/inspector/actions", { body: { action: "kill", id: "x" } }),
      400,
    ],
    [
      requestFor("/inspector/actions", { body: { action: "crash", id: 7 } }),
      400,
    ],
    [requestFor("/inspector/actions", { body: " ".repeat(70_000) }), 413],
    [requestFor("/inspector/previews", { body: { id: "x" } }), 400],
    [
      requestFor("/inspector/actions", { body: { action: "crash", id: "x" } }),
      403,
    ],
  ];
  for (const [request, status] of trials) {
    const answer = await routes.respond(request, viewer);
    const { url } = request;
    assert.equal(answer.status, status, url);
    assert.equal(
      answer.headers.get("content-type"),
      "application/problem+json",
    );
    const problem = await answer.json();
    assert.equal(problem.status, status, url);
    assert(problem.detail.length > 5 && problem.title !== "Error", url);
  }
});

Deno.test("without a viewer no data is served", async () => {
  using at = inspected(hall);
  const routes = routesOf(at);
  const requests = [
    requestFor("/inspector/about"),
    requestFor("/inspector/stream"),
    requestFor("/inspector/charts/lamp"),
    requestFor("/inspector/viewers/0123", { body: {} }),
    requestFor("/inspector/actions", {
      body: { action: "restart", id: "x:1" },
    }),
  ];
  for (const request of requests) {
    const answer = await routes.respond(request, undefined);
    assert.equal(answer.status, 401);
    await answer.body?.cancel();
  }
  assert.equal(at.hub.viewers, 0);
});

Deno.test("about returns the title, the nodes, and the viewer with their permissions", async () => {
  using at = inspected(hall);
  const answer = await routesOf(at).respond(
    requestFor("/inspector/about"),
    viewer,
  );
  assert.deepEqual(await answer.json(), {
    version: 1,
    title: "hall@10.0.0.1",
    viewer,
    nodes: [{ name: "hall@10.0.0.1", isSelf: true }],
    login: false,
  });
});

Deno.test("a stream starts with an id, sends frames as they are read, and follows the viewer's options", async () => {
  using at = inspected(hall);
  const routes = routesOf(at);
  const answer = await routes.respond(requestFor("/inspector/stream"), viewer);
  assert.equal(answer.headers.get("content-type"), "text/event-stream");
  const reader = new StreamReader(answer);
  const hello = await reader.next();
  assert.equal(hello?.event, "hello");
  const id: string = hello?.data.viewer;
  assert.match(id, /^[0-9a-f]{32}$/);
  assert.equal((await reader.frame()).all?.length, 2);
  const selecting = await routes.respond(
    requestFor(`/inspector/viewers/${id}`, {
      body: { selected: at.idAt("hall") },
    }),
    viewer,
  );
  assert.equal(selecting.status, 204);
  const next = reader.frame();
  await at.pass(100);
  assert.equal((await next).detail?.id, at.idAt("hall"));
  await reader.cancel();
  assert.equal(at.hub.viewers, 0);
  const late = await routes.respond(
    requestFor(`/inspector/viewers/${id}`, { body: {} }),
    viewer,
  );
  assert.equal(late.status, 404);
  await late.body?.cancel();
  assert.equal(at.clock.timersWaiting, 0);
});

Deno.test("an idle stream sends comments to keep the connection open", async () => {
  using at = inspected(hall);
  const reader = await streamOf(at);
  await reader.next();
  await reader.frame();
  const received = reader.next();
  await at.pass(keepAliveMs);
  assert.deepEqual(await received, { event: "comment" });
  const next = reader.frame();
  at.at("hall").send({ type: "press" });
  await at.pass(100);
  assert.equal((await next).rows?.[0]?.value, "on");
  await reader.cancel();
});

Deno.test("a viewer that doesn't read costs no memory", async () => {
  using at = inspected(hall);
  const reader = await streamOf(at);
  await reader.next();
  await reader.frame();
  for (let press = 0; press < 1_000; press++) {
    at.at("hall").send({ type: "press" });
    await at.pass(100);
  }
  const next = reader.frame();
  await at.pass(100);
  const { rows = [] } = await next;
  assert.equal(rows.length, 1);
  await reader.cancel();
});

Deno.test("the last event of a stream says why it ended", async () => {
  using at = inspected(hall);
  const routes = routesOf(at);
  const reader = await streamOf(at, routes);
  await reader.next();
  await reader.frame();
  const received = reader.next();
  routes.close("The node is stopping");
  assert.deepEqual(await received, {
    event: "bye",
    data: { reason: "The node is stopping" },
  });
  assert.equal(await reader.next(), undefined);
  assert.equal(at.hub.viewers, 0);
  const late = await routes.respond(requestFor("/inspector/stream"), viewer);
  assert.equal(late.status, 503);
});

Deno.test("streams are limited for each user, so that others get some too", async () => {
  using at = inspected(hall);
  const routes = routesOf(at);
  const may = { restart: false, crash: false, send: false, debug: false };
  const open = async (name: string) =>
    await routes.respond(requestFor("/inspector/stream"), { name, may });
  const readers = [];
  for (const name of ["bob", "eve"]) {
    for (let count = 0; count < viewersPerUserMax; count++) {
      readers.push(new StreamReader(await open(name)));
    }
    const refused = await open(name);
    assert.equal(refused.status, 503);
    assert.equal(refused.headers.get("retry-after"), "10");
    assert.match(await refused.text(), /at most 32 for each user, and 64 in/);
  }
  assert.equal(at.hub.viewers, viewersMax);
  readers.push(await streamOf(at, routes));
  assert.equal(at.hub.viewers, viewersMax);
  await readers[0]!.next();
  assert.deepEqual(await readers[0]!.next(), {
    event: "bye",
    data: { reason: "Too many viewers: another user took this place" },
  });
  for (const reader of readers) await reader.cancel();
  assert.equal(at.hub.viewers, 0);
  readers.push(new StreamReader(await open("bob")));
  await readers.at(-1)!.cancel();
});

Deno.test("charts are available as JSON and Mermaid, even without viewers", async () => {
  using at = inspected(hall);
  const routes = routesOf(at);
  const chart = async (query: string) => {
    const path = `/inspector/charts/lamp${query}`;
    const answer = await routes.respond(requestFor(path), viewer);
    return [answer.headers.get("content-type"), await answer.text()] as const;
  };
  const [type, text] = await chart("");
  assert.equal(type, "application/json");
  assert.equal(JSON.parse(text).id, "lamp");
  assert.deepEqual((await chart("?format=json"))[1], text);
  const [mermaidType, mermaid] = await chart("?format=mermaid");
  assert.equal(mermaidType, "text/vnd.mermaid; charset=utf-8");
  assert.match(mermaid, /^stateDiagram-v2\n/);
});

Deno.test("actions need permission, and a refusal says why", async () => {
  using at = inspected(hall, { allow: { restart: true } });
  const routes = routesOf(at);
  const before = at.idAt("hall");
  const act = async (action: string, id: string, may = viewer.may) => {
    const request = requestFor("/inspector/actions", { body: { action, id } });
    const answer = await routes.respond(request, { ...viewer, may });
    return [answer.status, await answer.json()] as const;
  };
  const none = { restart: false, crash: false, send: false, debug: false };
  assert.equal((await act("restart", before, none))[0], 403);
  assert.equal(at.idAt("hall"), before);
  assert.deepEqual(await act("restart", before), [200, { ok: true }]);
  assert.notEqual(at.idAt("hall"), before);
  assert.equal((await act("restart", before))[0], 404);
  assert.equal((await act("crash", at.idAt("hall")))[0], 403);
  assert.equal((await act("debug", at.idAt("hall")))[0], 409);
});

Deno.test("an unreachable node returns 503, and a lost one ends the stream with the reason", async () => {
  using at = inspected(hall);
  const away: InspectorSource = {
    open: () => Promise.reject(new Error("b@10.0.0.2 is unreachable")),
    chart: () => Promise.reject(new Error("b@10.0.0.2 is unreachable")),
    act: () => Promise.reject(new Error("b@10.0.0.2 is unreachable")),
    preview: () => Promise.reject(new Error("b@10.0.0.2 is unreachable")),
    durable: () => Promise.reject(new Error("b@10.0.0.2 is unreachable")),
  };
  const lost: InspectorSource = {
    ...away,
    open: () => ({
      configure() {},
      next: () => Promise.reject(new Error("c@10.0.0.3 is lost")),
      close() {},
    }),
  };
  const routes = routesOf(at, {
    source: (node) => node === "b" ? away : node === "c" ? lost : at.hub,
  });
  for (const path of ["stream", "charts/lamp"]) {
    const request = requestFor(`/inspector/${path}?node=b`);
    const answer = await routes.respond(request, viewer);
    assert.equal(answer.status, 503);
    assert.match((await answer.json()).detail, /b@10\.0\.0\.2 is unreachable/);
  }
  const answer = await routes.respond(
    requestFor("/inspector/stream?node=c"),
    viewer,
  );
  const reader = new StreamReader(answer);
  await reader.next();
  assert.deepEqual(await reader.next(), {
    event: "bye",
    data: { reason: "c@10.0.0.3 is lost" },
  });
  assert.equal(await reader.next(), undefined);
});

async function streamOf(
  at: Inspected,
  routes = routesOf(at),
): Promise<StreamReader> {
  const answer = await routes.respond(requestFor("/inspector/stream"), viewer);
  assert.equal(answer.status, 200);
  return new StreamReader(answer);
}
