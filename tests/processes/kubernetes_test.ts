/**
 * Lookups in a stand-in for the API of Kubernetes, over real sockets.
 *
 * @module
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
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
    const [code, advice] of [[400, "selector"], [401, "revoked"], [
      503,
      "overloaded",
    ], [403, "role"]] as const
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
