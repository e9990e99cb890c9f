import assert from "node:assert/strict";
import {
  type HttpSettings,
  type Node,
  type NodeEvent,
  startNode,
} from "../../mod.ts";
import { type Simulation, simulation } from "../../src/sim/mod.ts";
import { HttpPorts } from "../support/http_ports.ts";
import { settled } from "../support/settled.ts";

const root = { username: "root", password: "one" };

/** A node on a simulated host, and the HTTP ports of that host. */
interface Place extends AsyncDisposable {
  readonly sim: Simulation;
  readonly ports: HttpPorts;
  readonly node: Node;
  readonly events: readonly NodeEvent[];
  /** Reconfigures the HTTP server, and advances time until that is done. */
  take(settings?: HttpSettings): Promise<void>;
  /** The status of a request with this password. */
  status(password: string, where?: string): Promise<number>;
}

async function place(http?: HttpSettings): Promise<Place> {
  const sim = simulation({ seed: 9 });
  const ports = new HttpPorts();
  const events: NodeEvent[] = [];
  const starting = startNode(
    { name: "a@10.0.0.1", topologies: {}, ...(http && { http }) },
    { ...sim.host("10.0.0.1"), http: ports },
    (event) => events.push(event),
  );
  const node = await settled(sim, starting);
  return {
    sim,
    ports,
    node,
    events,
    take: (settings) => settled(sim, node.reconfigureHttp(settings)),
    async status(password, where = ports.open()[0]!) {
      const request = new Request("http://127.0.0.1/v1/node", {
        headers: { authorization: `Basic ${btoa(`root:${password}`)}` },
      });
      const response = await settled(sim, ports.request(where, request));
      await response.body?.cancel();
      return response.status;
    },
    async [Symbol.asyncDispose]() {
      await node.stop();
      assert.deepEqual(ports.open(), [], "ports left open");
    },
  };
}

Deno.test("changed users, hosts, origins and trusted proxies apply to the next request, on the same socket", async () => {
  await using at = await place({ superuser: root });
  const { ports, node, events } = at;
  assert.equal(await at.status("one"), 200);
  const listened = events.length;
  await at.take({ superuser: { ...root, password: "two" }, hosts: ["web"] });
  assert.equal(await at.status("one"), 401);
  assert.equal(await at.status("two"), 200);
  const get = (init?: RequestInit) =>
    node.http!.fetch(new Request("http://web/livez", init));
  assert.equal((await get()).status, 200);
  const origin = { headers: { origin: "https://ops.example" } };
  assert.equal((await get(origin)).status, 403);
  await at.take({ hosts: ["web"], origins: ["https://ops.example"] });
  assert.equal((await get(origin)).status, 200);
  assert.equal(await at.status("two"), 401);
  const proxied = { headers: { "x-forwarded-proto": "https" } };
  const statusAt = async (name: string) =>
    (await node.http!.fetch(new Request(`http://${name}/livez`, proxied)))
      .status;
  assert.equal(await statusAt("ops.example"), 421);
  await at.take({ trusted_proxies: ["127.0.0.0/8"] });
  assert.equal(await statusAt("ops.example"), 200);
  assert.deepEqual(events.slice(listened), [], "the socket was reopened");
  assert.deepEqual(ports.open(), ["127.0.0.1:8080"]);
});

Deno.test("the placeholder keeps a password", async () => {
  await using at = await place({ superuser: root });
  await at.take({ superuser: { ...root, password: "protected" } });
  assert.equal(await at.status("one"), 200);
  assert.equal(await at.status("protected"), 401);
});

Deno.test("a new address, port or certificate replaces the old one", async () => {
  await using at = await place({ superuser: root });
  await at.take({ superuser: root, port: 9_000 });
  assert.deepEqual(at.ports.open(), ["127.0.0.1:9000"]);
  assert.equal(await at.status("one"), 200);
  await at.take({ superuser: root, port: 9_000, tls: true });
  assert.deepEqual(at.ports.open(), ["127.0.0.1:9000s"]);
  await at.take({ superuser: root, address: "::1", port: 9_000 });
  assert.deepEqual(at.ports.open(), ["::1:9000"]);
  const listening = at.events.filter(({ type }) => type === "http_listening");
  assert.equal(listening.length, 4);
});

for (
  const [what, wrong, why] of [
    [
      "an address in use",
      { port: 9_000 },
      "port 9000 is already in use. Choose another with http.port (--http)",
    ],
    [
      "an invalid certificate",
      { tls: { cert: "wrong", key: "x" } },
      "the certificate or its key is invalid. Check tls. refused: certificate_refused",
    ],
  ] as const
) {
  Deno.test(`${what} is refused, and nothing changes`, async () => {
    await using at = await place({ superuser: root, port: 8_080 });
    at.ports.take("127.0.0.1:9000");
    const password = "two";
    const taking = at.take({ superuser: { ...root, password }, ...wrong });
    await assert.rejects(taking, {
      name: "HttpError",
      message: `Cannot serve HTTP: ${why}`,
    });
    const open = at.ports.open().filter((where) => !where.endsWith("9000"));
    assert.deepEqual(open, ["127.0.0.1:8080"]);
    assert.equal(await at.status("one", open[0]), 200);
    assert.equal(await at.status("two", open[0]), 401);
    // The refused settings are not retried.
    await at.sim.advanceAsync(60_000);
    const refused = at.events.filter(({ type }) => type === "http_refused");
    assert.equal(refused.length, 1);
    at.ports.release("127.0.0.1:9000");
  });
}

Deno.test("a server added at run time knows when the node started, and that it is ready", async () => {
  await using at = await place();
  assert.equal(at.node.http, undefined);
  const startedAtMs = at.sim.clock.nowMs();
  await at.sim.advanceAsync(5_000);
  await at.take({ superuser: root });
  assert.equal(await at.status("one"), 200);
  const get = async (path: string) => {
    const headers = { authorization: `Basic ${btoa("root:one")}` };
    const url = `http://127.0.0.1${path}`;
    return await settled(
      at.sim,
      at.node.http!.fetch(new Request(url, { headers })),
    );
  };
  assert.equal((await get("/readyz")).status, 200);
  const { started_at_ms } = await (await get("/v1/node")).json();
  assert(started_at_ms <= startedAtMs);
  await at.take();
  assert.equal(at.node.http, undefined);
  assert.deepEqual(at.ports.open(), []);
  await at.take();
});

Deno.test("a server whose first address is refused is not added", async () => {
  await using at = await place();
  at.ports.take("127.0.0.1:8080");
  await assert.rejects(at.take({ port: 8_080 }), { reason: "address_in_use" });
  assert.equal(at.node.http, undefined);
  at.ports.release("127.0.0.1:8080");
  await at.take({ port: 8_080 });
  assert.deepEqual(at.ports.open(), ["127.0.0.1:8080"]);
});

Deno.test("event streams end when the server is removed, and invalid settings change nothing", async () => {
  await using at = await place({ superuser: root });
  await assert.rejects(at.take({ port: 0 }), {
    name: "SettingsError",
    message: /^http\.port: given 0; allowed/,
  });
  // Errors don't repeat secrets.
  const tokens = { read_token: "too short", inspector_token: "too short" };
  await assert.rejects(at.take(tokens), (error: Error) => {
    assert.match(error.message, /read_token: allowed[^]*inspector_token: allo/);
    return !error.message.includes("too short");
  });
  assert.equal(await at.status("one"), 200);
  const headers = { authorization: `Basic ${btoa("root:one")}` };
  const url = "http://127.0.0.1/v1/events";
  const response = await settled(
    at.sim,
    at.node.http!.fetch(new Request(url, { headers })),
  );
  const text = response.text();
  await at.take();
  assert.equal(await settled(at.sim, text), "");
});

Deno.test("after a change of users, readers of events must authenticate again, and resume without a gap", async () => {
  await using at = await place({ superuser: root });
  const read = (password: string, lastId?: string) => {
    const headers = new Headers({
      authorization: `Basic ${btoa(`root:${password}`)}`,
      ...(lastId !== undefined && { "last-event-id": lastId }),
    });
    const url = "http://127.0.0.1/v1/events?last_event_id=x";
    const response = at.node.http!.fetch(new Request(url, { headers }));
    return settled(at.sim, response);
  };
  const text = (await read("one")).text();
  await at.take({ superuser: root, hosts: ["web"] });
  await at.take({ superuser: { ...root, password: "two" }, hosts: ["web"] });
  const streamed = await settled(at.sim, text);
  const ids = [...streamed.matchAll(/^id: (.*)$/gm)].map(([, id]) => id);
  assert((await read("one")).status === 401);
  const again = await read("two", ids.at(-1));
  const reader = again.body!.pipeThrough(new TextDecoderStream()).getReader();
  await settled(at.sim, at.node.topologies.add("late", {}));
  const { value } = await settled(at.sim, reader.read());
  assert.match(value!, /event: socket_bound/);
  assert.doesNotMatch(value!, /event: (gap|node_started)/);
  await reader.cancel();
});

Deno.test("changes run one at a time, and a stopping node refuses them", async () => {
  await using at = await place({ port: 8_080 });
  const ports = [8_081, 8_082, 8_083];
  const taking = ports.map((port) => at.node.reconfigureHttp({ port }));
  await settled(at.sim, Promise.all(taking));
  assert.deepEqual(at.ports.open(), ["127.0.0.1:8083"]);
  const late = at.node.reconfigureHttp({ port: 9_999 });
  const [stopped, refused] = await Promise.allSettled([at.node.stop(), late]);
  assert.equal(stopped.status, "fulfilled");
  assert(refused.status === "rejected");
  assert.equal(refused.reason.reason, "stopped");
  await assert.rejects(at.node.reconfigureHttp({}), { reason: "stopped" });
});
