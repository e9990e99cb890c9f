import assert from "node:assert/strict";
import {
  answerWith,
  nodesAt,
  nodeSources,
} from "../../../src/protocol/distribution/node_sources.ts";
import { resolveDistribution } from "../../../src/protocol/distribution/settings.ts";

Deno.test("a node runs at each address, except this one", () => {
  const addresses = ["10.0.0.3", "10.0.0.1", "10.0.0.2", "10.0.0.3"];
  const own = "web@10.0.0.1";
  assert.deepEqual(answerWith(nodesAt(addresses, "web", own), own), {
    type: "lookup.answered",
    nodes: ["web@10.0.0.2", "web@10.0.0.3"],
    listsSelf: true,
  });
  assert.deepEqual(
    nodesAt(["10.0.0.1"], "web", "rookery@10.0.0.1"),
    ["web@10.0.0.1"],
    "another node on this host",
  );
});

Deno.test("of IPv4 and IPv6 addresses, those of this node's kind count", () => {
  const both = ["10.0.0.2", "fd00::2"];
  assert.deepEqual(nodesAt(both, "web", "web@10.0.0.1"), ["web@10.0.0.2"]);
  assert.deepEqual(nodesAt(both, "web", "web@a.example"), ["web@10.0.0.2"]);
  assert.deepEqual(nodesAt(both, "web", "web@fd00::1"), ["web@fd00::2"]);
  assert.deepEqual(nodesAt(["fd00::2"], "web", "web@10.0.0.1"), [
    "web@fd00::2",
  ]);
});

Deno.test("places have libcluster's defaults, and duplicates count once", () => {
  const find = () => ["a@h"];
  const { connect } = resolveDistribution({
    cookie: "c",
    connect: [
      "a@10.0.0.9",
      { dns: "web.svc" },
      { dns: "web.svc", node_basename: "db", polling_interval: 1_000 },
      { dns: "web.svc", node_basename: "web" },
      { srv: "web.svc" },
      { epmd: "10.0.0.7" },
      { kubernetes: "app.example/name=web" },
      find,
    ],
  });
  const sources = nodeSources(connect, "web@10.0.0.1");
  assert.deepEqual(
    sources.map(({ id, source, intervalMs }) => [id, source, intervalMs]),
    [
      ["web@web.svc", "web.svc", 5_000],
      ["db@web.svc", "web.svc", 1_000],
      ["srv:web@web.svc", "web.svc", 5_000],
      ["epmd:10.0.0.7", "EPMD on 10.0.0.7", 5_000],
      [
        "kubernetes:web@app.example:name=web",
        "Kubernetes app.example/name=web",
        5_000,
      ],
      ["function:7", "find", 5_000],
    ],
  );
});

Deno.test("a place is listed in one way", () => {
  for (
    const place of [
      {},
      { dns: "a.svc", srv: "a.svc" },
      { kubernetes: "app=a", mode: "hostname" },
    ]
  ) {
    assert.throws(
      () => resolveDistribution({ cookie: "c", connect: [place] }),
      /distribution\.connect/,
    );
  }
});
