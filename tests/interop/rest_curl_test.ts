/**
 * The REST API over TLS. Sends the curl command of gossiperl's users, and a request to every route of gossiperl's API.
 *
 * @module
 */
import assert from "node:assert/strict";
import { checkAnswer } from "../http/conformance.ts";
import { needs } from "../support/needs.ts";
import { type Host, loneHost, segment } from "../support/netns.ts";
import { bundledProgram, NodeProcess } from "../support/node_process.ts";

const ignore = needs("ip", "curl", "sh");

const users = [
  "--rest-user",
  "rest:rest-pass",
  "--superuser",
  "root:root-pass",
];

/** The command from gossiperl's documentation. Only the host and the credentials differ. */
const command = `curl -i -k -u $REST_USER:$REST_PASS \\
  -X POST \\
  -H 'Contetnt-Type: application/json; charset=utf-8' -d '{
  "multicast": {
    "ip": "224.0.0.251",
    "ttl": 4,
    "local_iface_address": "0.0.0.0"
  },
  "port": 6666,
  "symmetric_key": "v3JElaRswYgxOt4b"
}' https://127.0.0.1:8080/overlays/gossiper_overlay_remote`;

Deno.test({
  name: "curl and a node with TLS",
  ignore,
}, async (t) => {
  await using host = await loneHost();
  await using node = await startServing(host, [
    "--http",
    "127.0.0.1:8080",
    "--tls",
  ]);

  await t.step("curl receives a stream of events live", async () => {
    const stream = [...base, "-N", "-u", "rest:rest-pass"];
    await using reader = host.spawn([
      ...stream,
      `${url}/v1/events?last_event_id=x`,
    ]);
    await reader.waitFor(/^event: node_started/);
    await curl(host, "POST", "/overlays/live", "rest:rest-pass", {
      port: 6800,
      symmetric_key: "correct horse battery staple",
      multicast: { ip: "224.0.0.251" },
    });
    await reader.waitFor(/^event: overlay_started/);
  });

  await t.step(
    "the curl command of gossiperl's documentation works over TLS",
    async () => {
      const env = { REST_USER: "rest", REST_PASS: "rest-pass" };
      const text = await host.run(["sh", "-c", command], { env });
      assert.match(text, /^HTTP\/1\.1 201 Created/);
      const { token, operation, overlay } = JSON.parse(
        text.slice(text.indexOf("{")),
      );
      assert.match(text, new RegExp(`^x-session-token: ${token}\r?$`, "im"));
      assert.match(token, /^[0-9a-f]{64}$/);
      assert.equal(operation, "add_overlay");
      assert.equal(overlay, "gossiper_overlay_remote");
      await node.waitFor("overlay_started", { overlay });

      const again = await host.run(["sh", "-c", command], { env });
      assert.match(again, /^HTTP\/1\.1 409 Conflict/);
      assert.doesNotMatch(again, /v3JElaRswYgxOt4b/);
    },
  );

  await t.step("every route of gossiperl's API responds to curl", async () => {
    const rest = "rest:rest-pass";
    const root = "root:root-pass";
    const settings = {
      member_name: "office-member",
      port: 6700,
      symmetric_key: "correct horse battery staple",
      multicast: { ip: "224.0.0.251" },
    };
    const request = (
      method: string,
      path: string,
      user: string,
      json?: unknown,
    ) => curl(host, method, path, user, json);
    const added = await request("POST", "/overlays/office", rest, settings);
    const owner = `office:${added.json.token}`;
    const rows: [string, string, string, number, unknown?][] = [
      ["GET", "/overlays", rest, 200],
      ["PUT", "/overlays/office", owner, 200, settings],
      ["PUT", "/overlays/office/quarantine_after", owner, 202, 9],
      ["PUT", "/overlays/office/port", owner, 409, 9],
      ["GET", "/configuration/office", owner, 200],
      ["GET", "/membership/office", owner, 200],
      ["GET", "/subscriptions/office", owner, 200],
      ["GET", "/statistics/office/1m", owner, 200],
      ["GET", "/statistics/office/2m", owner, 412],
      ["POST", "/digest/office", owner, 202, {
        chat: [{ text: "x", string: 1 }],
      }],
      ["GET", "/tokens", root, 200],
      ["POST", "/reconfigure", root, 200],
      ["GET", "/tokens", rest, 401],
      ["GET", "/membership/nobody", owner, 404],
      ["PATCH", "/overlays/office", owner, 405],
      ["POST", "/overlays/office", rest, 409, settings],
      ["DELETE", "/overlays/office", owner, 202],
      ["GET", "/livez", "", 200],
      ["GET", "/readyz", "", 200],
      ["GET", "/openapi.json", "", 200],
      ["GET", "/docs", "", 200],
      ["GET", "/metrics", root, 200],
    ];
    assert.equal(added.status, 201);
    for (const [method, path, user, status, json] of rows) {
      const answer = await request(method, path, user, json);
      assert.equal(answer.status, status, `${method} ${path}: ${answer.text}`);
    }
  });
});

Deno.test({
  name: "by default, REST listens on loopback, on the next free port",
  ignore,
}, async () => {
  await using host = await loneHost();
  await using one = NodeProcess.start(host, ["--no-gossip"]);
  const first = await one.waitFor("http_listening");
  assert.deepEqual(
    [first["scheme"], first["address"], first["port"]],
    [...["http", "127.0.0.1"], 8_080],
  );
  await using other = NodeProcess.start(host, ["--no-gossip"]);
  const second = await other.waitFor("http_listening");
  assert.equal(second["port"], 8_081, "the next free one");
});

Deno.test({
  name: "a public address requires --tls or --insecure-http",
  ignore,
}, async () => {
  await using host = await loneHost();
  const args = ["--no-gossip", "--http", "0.0.0.0:8080"];
  await using refused = NodeProcess.start(host, args);
  assert.equal((await refused.process.status).code, 2);
  await using insecure = NodeProcess.start(host, [...args, "--insecure-http"]);
  const listening = await insecure.waitFor("http_listening");
  assert.equal(listening["scheme"], "http");
});

Deno.test({
  name:
    "a service that other hosts can reach logs no credentials, but how to get a login",
  ignore,
}, async () => {
  await using lan = await segment(2);
  const [server, client] = [lan.host(0), lan.host(1)];
  const serve = (...more: string[]) =>
    server.spawn([
      ...["sh", "-c", 'exec "$@" 2>&1', "sh", ...bundledProgram()],
      ...["--no-gossip", "--http", "0.0.0.0:8080", "--tls", ...more],
    ]);
  await using bare = serve();
  await bare.waitFor(/^no login: pass --superuser /);
  await bare.stop();
  assert.doesNotMatch(bare.lines.join("\n"), /generated for|#token=/);

  await using weak = serve("--rest-user", "rest:hunter2");
  await weak.waitFor(/password: it has 7 characters.* Change --rest-user$/);

  const root = `root:${crypto.randomUUID()}`;
  await using node = serve("--superuser", root);
  await node.waitFor(/inspector: https/);
  const tokens = `https://${server.address}:8080/tokens`;
  const answer = await client.run([...base, "-u", root, tokens]);
  assert.match(answer, /"operation":/);
});

async function startServing(host: Host, args: readonly string[]) {
  const node = NodeProcess.start(host, ["--no-gossip", ...users, ...args]);
  await node.waitFor("http_listening", { scheme: "https" });
  return node;
}

const url = "https://127.0.0.1:8080";

const base = ["curl", "-s", "-k", "--max-time", "20"];

async function curl(
  host: Host,
  method: string,
  path: string,
  user: string,
  json?: unknown,
) {
  const text = await host.run([
    ...base,
    ...["-i", "-X", method],
    ...(user === "" ? [] : ["-u", user]),
    ...(json === undefined ? [] : ["-d", JSON.stringify(json)]),
    url + path,
  ]);
  const [head = "", ...rest] = text.split(/\r?\n\r?\n/);
  const [line = "", ...lines] = head.split(/\r?\n/);
  const headers = new Headers(
    lines.map((header): [string, string] => {
      const at = header.indexOf(":");
      return [header.slice(0, at), header.slice(at + 1).trim()];
    }),
  );
  const isJson = headers.get("content-type")?.includes("json") ?? false;
  const body = rest.join("\n\n");
  const status = Number(line.split(" ")[1]);
  const answer = { status, headers, text, json: isJson && JSON.parse(body) };
  checkAnswer(method, path, answer);
  return answer;
}
