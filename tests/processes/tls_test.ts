/**
 * TLS between nodes, over real sockets.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Node, type NodeEvent, startNode } from "../../mod.ts";
import type { DistributionSettings } from "../../src/protocol/distribution/settings.ts";
import { freePort } from "../support/free_port.ts";
import { needs } from "../support/needs.ts";
import { certificates } from "../support/beam/tls.ts";

type Tls = Exclude<DistributionSettings["tls"], boolean | undefined>;

/** The client's error or `connected`, and the server's warnings. */
async function attempt(client: Tls, server: Tls): Promise<string> {
  const epmd_port = freePort();
  const warnings: string[] = [];
  const onEvent = (event: NodeEvent): void => {
    if (event.type === "distribution_warning") warnings.push(event.message);
  };
  const start = (
    name: string,
    { cert, key, ca, server_name }: Tls,
  ): Promise<Node> =>
    startNode(
      {
        name,
        topologies: {},
        distribution: {
          cookie: "monster",
          epmd_port,
          tls: { cert, key, ca, server_name },
        },
      },
      undefined,
      onEvent,
    );
  await using a = await start("a", server);
  await using b = await start("b", client);
  const outcome = await b.connect(a.name).then(() => "connected", String);
  return [outcome, ...warnings].join("\n");
}

Deno.test({
  name:
    "nodes share one certificate by server_name, and errors say what is wrong with one",
  ignore: needs("openssl", "faketime"),
}, async () => {
  await using shared = await certificates(["shop.example"]);
  await using good = await certificates(["127.0.0.1"]);
  await using old = await certificates(["127.0.0.1"], { isExpired: true });
  const ca = good.ca + old.ca;
  assert.equal(
    await attempt({ ...shared, server_name: "shop.example" }, shared),
    "connected",
  );
  assert.match(await attempt(shared, shared), /^.*for another name/);
  assert.match(
    await attempt({ ...good, server_name: "shop.example" }, good),
    /^.*for another name/,
  );
  assert.match(
    await attempt({ ...good, ca: shared.ca }, good),
    /^.*no trusted authority/,
  );
  assert.match(
    await attempt({ ...good, ca }, { ...old, ca }),
    /^.*its certificate (expired on|has expired:)/,
  );
  assert.match(
    await attempt({ ...old, ca }, { ...good, ca }),
    /^.*this side's certificate expired on/,
  );
  assert.match(
    await attempt({ ...shared, ca }, good),
    /this (node|side)'s certificate.*\n.*no trusted authority/,
  );
});
