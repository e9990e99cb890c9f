import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { Validator } from "@seriousme/openapi-schema-validator";
import { openApi, routes } from "../../src/http/routes/mod.ts";
import { RestWorld } from "./rest_world.ts";

Deno.test("the document is a valid OpenAPI 3.1 document", async () => {
  const copy = JSON.parse(JSON.stringify(openApi()));
  const { valid, errors } = await new Validator().validate(copy);
  assert(valid, JSON.stringify(errors, null, 2));
});

Deno.test("the OpenAPI document has every route, each with its own operation id", () => {
  const { paths } = openApi();
  const operations = Object.values(paths).flatMap(Object.values);
  assert.equal(operations.length, routes.length);
  const names = operations.map(({ operationId }) => operationId);
  assert.equal(new Set(names).size, names.length);
  for (const { method, path } of routes) {
    const template = path.replace(/:(\w+)/g, "{$1}");
    assert(paths[template]?.[method.toLowerCase()], `${method} ${path}`);
  }
});

Deno.test("the OpenAPI document is public", async () => {
  await using world = await RestWorld.start();
  const { status, json } = await world.ask("GET", "/openapi.json");
  assert.equal(status, 200);
  assert.deepEqual(json, JSON.parse(JSON.stringify(openApi())));
});

Deno.test("the documentation page loads nothing, and its content security policy forbids it", async () => {
  await using world = await RestWorld.start();
  const { status, headers, text } = await world.ask("GET", "/docs");
  assert.equal(status, 200);
  assert.match(headers.get("content-type")!, /^text\/html/);
  const sources = [
    ...text.matchAll(/(?:src|href|action|url)\s*[=(]\s*"?([^"\s>)]+)/g),
  ]
    .map(([, source]) => source);
  assert.deepEqual(sources, ["openapi.json"]);
  assert.doesNotMatch(text, /<script|<img|<iframe|<link|@import|\son\w+=/i);
  const style = /<style>([^]*?)<\/style>/.exec(text)![1]!;
  const hash = createHash("sha256").update(style).digest("base64");
  const policy = headers.get("content-security-policy")!;
  assert(policy.startsWith(`default-src 'none'; style-src 'sha256-${hash}';`));
  for (const { operation, path } of routes) {
    assert(text.includes(path.replace(/:(\w+)/g, "{$1}")), operation);
  }
});

Deno.test("generated clients keep a proxy's path, and can send events with fields", () => {
  const { servers, paths } = JSON.parse(JSON.stringify(openApi()));
  const base = new URL(servers[0].url, "https://ops.example/a/openapi.json");
  assert.equal(base.pathname, "/a/");
  const sending = Object.keys(paths).filter((it) => /\/(ask|send)$/.test(it));
  assert(sending.length > 0);
  for (const path of sending) {
    const { schema } = paths[path].post.requestBody.content["application/json"];
    assert.equal(schema.additionalProperties, true, path);
  }
});
