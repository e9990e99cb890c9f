/**
 * Lookups in a stand-in for the API of Kubernetes, over real sockets.
 *
 * @module
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:https";
import { type AddressInfo, createServer as createTcpServer } from "node:net";
import { realWorld } from "../../src/ports/real_world.ts";
import type { LookupEvent } from "../../src/ports/world.ts";
import { lookupIn } from "../../src/processes/cluster/lookups.ts";
import { messageOf } from "../../src/protocol/advice.ts";
import type { DiscoverySettings } from "../../src/protocol/distribution/discovery_settings.ts";
import { nodeSources } from "../../src/protocol/distribution/node_sources.ts";
import { resolveDistribution } from "../../src/protocol/distribution/settings.ts";
import { certificates } from "../support/beam/tls.ts";
import { endpointsOf, slicesOf } from "../support/kubernetes_api.ts";
import { needs } from "../support/needs.ts";
import { webServer } from "../support/web_server.ts";

interface Options {
  readonly places?: readonly DiscoverySettings[];
  readonly own?: string;
  readonly files?: Readonly<Record<string, string>>;
}

/** Returns a function that looks once in each place, and resolves to the nodes or to the warning. */
function lookups(
  api: string,
  { places = [{}], own = "web@10.0.0.9", files = { token: "t" } }: Options = {},
): () => Promise<string> {
  const readFile = (path: string): Promise<string | undefined> =>
    Promise.resolve(files[path.split("/").at(-1)!]);
  const world = { ...realWorld(), readFile };
  const { connect } = resolveDistribution({
    cookie: "monster",
    connect: places.map((place) => ({ kubernetes: "app=shop", api, ...place })),
  });
  const sources = nodeSources(connect, own);
  assert.equal(new Set(sources.map(({ id }) => id)).size, sources.length);
  const all = sources.map((source) =>
    lookupIn(source, { world, own, epmdPort: 0 })
  );
  return async () => {
    const events = await Promise.all(
      all.map((lookup) => new Promise<LookupEvent>(lookup)),
    );
    await world.tcp.settled?.();
    return events.flatMap((event) =>
      "nodes" in event ? event.nodes : `${messageOf(event)}: ${event.advice}`
    ).join(" ");
  };
}

Deno.test("slices give the ready pods of one family, in each namespace and the cluster's domain", async () => {
  await using server = await webServer(({ url }) => {
    assert.match(
      url,
      /\/apis\/discovery\.k8s\.io\/v1\/namespaces\/\w+\/endpointslices\?labelSelector=app%3Dshop$/,
    );
    return Response.json(
      url.includes("/green/")
        ? slicesOf(["10.0.1.1"])
        : slicesOf(["10.0.0.1", "fd00::1"], ["10.0.0.2"]),
    );
  });
  const find = (options: Options): Promise<string> =>
    lookups(server.url, options)();
  const places = ["blue", "green", "blue"].map((namespace) => ({ namespace }));
  assert.equal(await find({ places }), "web@10.0.0.1 web@10.0.1.1");
  assert.equal(await find({ own: "web@fd00::9" }), "web@fd00::1");
  const cluster_domain = "corp";
  assert.equal(
    await find({
      own: "web@fd00--9.default.pod.corp",
      places: [{ mode: "dns", cluster_domain }],
    }),
    "web@fd00--1.default.pod.corp",
  );
  assert.equal(
    await find({
      places: [{ mode: "hostname", service: "shop", cluster_domain }],
    }),
    "web@shop-0.shop.default.svc.corp",
  );
});

Deno.test("a lookup that can never find a node fails, but a service without pods is empty", async () => {
  let items: object[] = [];
  await using server = await webServer(() => Response.json({ items }));
  const byIp = lookups(server.url);
  const byName = lookups(server.url, {
    places: [{ mode: "hostname", service: "shop" }],
  });
  assert.match(
    await byIp(),
    /app=shop: no service in the namespace default has these labels: .*not of pods/,
  );
  const ip = "10.0.0.1";
  for (
    const item of [
      { endpoints: [{ addresses: [ip] }] },
      { endpoints: [{ addresses: [ip], conditions: { ready: false } }] },
      { subsets: [{ addresses: [{ ip }] }] },
      { subsets: [{ notReadyAddresses: [{ ip }] }] },
    ]
  ) {
    items = [item];
    assert.match(await byName(), /no pod has a host name: .*stateful set/);
    assert.match(await byIp(), /^(web@10\.0\.0\.1)?$/);
  }
  for (
    const item of [
      { addressType: "IPv4", endpoints: null },
      {},
      { subsets: [{ notReadyAddresses: [{ ip, hostname: "shop-0" }] }] },
    ]
  ) {
    items = [item];
    assert.deepEqual([await byIp(), await byName()], ["", ""]);
  }
});

Deno.test("a lookup passes on the Retry-After of an overloaded API, up to five minutes", async () => {
  let head = "";
  await using server = createTcpServer((socket) =>
    socket.once("data", () => socket.end(`HTTP/1.0 ${head}\r\n\r\n`))
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const api = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { connect } = resolveDistribution({
    cookie: "monster",
    connect: [{ kubernetes: "app=shop", api }],
  });
  const own = "web@10.0.0.9", real = realWorld();
  const clock = Object.create(real.clock, {
    wallMs: { value: () => Date.UTC(2030, 0, 1) },
  });
  const world = { ...real, clock, readFile: () => Promise.resolve("t") };
  const lookup = lookupIn(nodeSources(connect, own)[0]!, {
    world,
    own,
    epmdPort: 0,
  });
  const at = (time: string): string => `Tue, 01 Jan 2030 ${time} GMT`;
  for (
    const [status, headers, expectedMs] of [
      [429, ["Retry-After: 7"], 7_000],
      [503, ["retry-after:12 "], 12_000],
      [429, ["Retry-After: 86400"], 300_000],
      [429, [`Retry-After: ${at("00:00:40")}`], 40_000],
      [429, ["Retry-After: Tue Jan  1 00:00:40 2030"], 40_000],
      [
        429,
        [`Date: ${at("03:00:00")}`, `Retry-After: ${at("03:00:09")}`],
        9_000,
      ],
      [429, ["Retry-After: Mon, 01 Jan 2001 00:00:00 GMT"], 0],
      [429, ["Retry-After: soon"], 0],
      [429, ["Retry-After: -5"], 0],
      [429, [], 0],
    ] as const
  ) {
    head = [`${status} No`, ...headers].join("\r\n");
    const event = await new Promise<LookupEvent>(lookup);
    assert.ok(event.type === "lookup.refused");
    assert.equal(event.retryAfterMs ?? 0, expectedMs, head);
  }
  await world.tcp.settled?.();
});

Deno.test("a lookup uses endpoints while the role allows only those", async () => {
  const asked: string[] = [];
  let allowed = "endpoints";
  await using server = await webServer(({ url }) => {
    asked.push(/(\w+)\?/.exec(url)![1]!);
    if (asked.at(-1) !== allowed) return new Response("", { status: 403 });
    return Response.json(
      (allowed === "endpoints" ? endpointsOf : slicesOf)(["10.0.0.1"]),
    );
  });
  const find = lookups(server.url);
  for (allowed of ["endpoints", "endpoints", "endpointslices"]) {
    assert.equal(await find(), "web@10.0.0.1");
  }
  assert.equal(
    asked.join(" "),
    "endpointslices endpoints endpoints endpoints endpointslices",
  );
});

Deno.test({
  name:
    "a failed lookup passes on what the API or TLS said, with advice that fits",
  ignore: needs("openssl"),
}, async () => {
  await using tls = await certificates(["127.0.0.1"]);
  await using other = await certificates(["127.0.0.1"]);
  let status = 0;
  await using server = createServer(
    { cert: tls.cert, key: tls.key },
    (_, response) => response.writeHead(status).end('{"message":"said: no"}'),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const find = (files: Options["files"]): Promise<string> =>
    lookups(`https://127.0.0.1:${port}`, { files })();
  for (
    const [code, advice] of [
      [400, "selector"],
      [401, "revoked"],
      [503, "overloaded"],
      [403, "role"],
    ] as const
  ) {
    status = code;
    assert.match(
      await find({ token: "t", "ca.crt": tls.ca }),
      new RegExp(`status ${code}, said: no: .*${advice}`),
    );
  }
  assert.match(await find({ "ca.crt": tls.ca }), /--allow-read/);
  assert.match(await find({}), /--allow-read/);
  assert.match(
    await find({ token: "t", "ca.crt": other.ca }),
    /no trusted authority.*ca\.crt/,
  );
});
