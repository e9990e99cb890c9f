import assert from "node:assert/strict";
import { RestWorld, users } from "../http/rest_world.ts";
import { asked, ran } from "./client_world.ts";

const token = ["--token", users.read_token];

Deno.test("charts are printed as Mermaid or JSON", async () => {
  await using world = await RestWorld.start();
  const chart = (...more: readonly string[]) =>
    asked(world, "chart", "identity", ...more, ...token);
  const mermaid = await chart();
  assert.equal(mermaid.code, 0, mermaid.err);
  assert.equal(mermaid.out[0], "stateDiagram-v2");
  assert(mermaid.out.some((line) => line.includes('"known"')));
  assert.deepEqual(await chart("--format", "mermaid"), mermaid);
  const json = await chart("--format", "json");
  assert.equal(JSON.parse(json.out.join("")).id, "identity");
  assert.deepEqual(await chart("--json"), json);
  const { out } = await ran(
    ["chart", "x", "--json"],
    () => Promise.resolve(new Response("no JSON")),
  );
  assert.deepEqual(out, []);
});

Deno.test("an actor without a chart ends the command with 1, an unknown format with 2", async () => {
  await using world = await RestWorld.start();
  const missing = await asked(world, "chart", "nobody", ...token);
  assert.deepEqual(missing, {
    code: 1,
    out: [],
    err: "error: There is no such actor",
  });
  const port = await asked(world, "chart", "http/server", ...token);
  assert.match(port.err, /^error: This actor is not a state machine/);
  const format = await asked(world, "chart", "http", "--format", "png");
  assert.equal(format.code, 2);
  assert.match(format.err, /Allowed choices are mermaid, json/);
});

Deno.test("control characters in a chart are escaped", async () => {
  const { code, out } = await ran(
    ["chart", "x"],
    () => Promise.resolve(new Response("stateDiagram-v2\n\u001b[2J\u009b")),
  );
  assert.equal(code, 0);
  assert.deepEqual(out, ["stateDiagram-v2", "\\u001b[2J\\u009b"]);
});

Deno.test("a chart that fails for another reason than its path is requested once", async () => {
  let requests = 0;
  const { code } = await ran(["chart", "counter"], () => {
    requests++;
    return Promise.reject(new Error("connection refused"));
  });
  assert.deepEqual([code, requests], [3, 1]);
});
