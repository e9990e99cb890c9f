/**
 * Unicast overlays: seeds by rack, IPv4 and IPv6, and interfaces given by name.
 *
 * @module
 */
import assert from "node:assert/strict";
import { needs } from "../support/needs.ts";
import { type Host, segment } from "../support/netns.ts";
import { bundledProgram, NodeProcess } from "../support/node_process.ts";
import { takingTurns } from "../support/soak.ts";
import {
  assertNoFault,
  assertNoticed,
  key,
  overlayOptions,
  type OverlaysOfNode,
  port,
  refusalOf,
  shortThresholds,
  startClient,
  startNode,
} from "./overlay_lan.ts";

const ignore = needs("ip");

/** The gate has one of these further kinds of address. */
const inTurn = takingTurns("overlay unicast", 3);

Deno.test({
  name:
    "three unicast nodes discover each other through the seeds of their racks",
  ignore,
}, async () => {
  await using lan = await segment(3);
  const settings = (name: string, ip: string, rack_name: string) => ({
    lan: {
      ...shortThresholds,
      member_name: name,
      port,
      symmetric_key: key,
      gossip_round_every: 1,
      ip,
      rack_name,
      racks: { east: [], west: ["10.77.0.1"] },
    },
  });
  // Bound to all addresses, so that a client can use loopback.
  await using a = startNode(lan.host(0), settings("a", "0.0.0.0", "east"));
  await a.waitFor("overlay_started");
  await using b = startNode(lan.host(1), settings("b", "10.77.0.2", "west"));
  await using c = startNode(lan.host(2), settings("c", "10.77.0.3", "west"));
  await Promise.all([
    a.waitFor("member_in", { member: "b", address: "10.77.0.2" }),
    a.waitFor("member_in", { member: "c", address: "10.77.0.3" }),
    b.waitFor("member_in", { member: "c", address: "10.77.0.3" }),
    c.waitFor("member_in", { member: "b", address: "10.77.0.2" }),
    b.waitFor("member_in", { member: "a", address: "10.77.0.1" }),
  ]);
  await using js = startClient(lan.host(0), {
    name: "js",
    bridgePort: port,
    eventTypes: ["member_quarantine"],
  });
  await js.waitFor("ack", { node: "a" });
  await js.waitFor("subscribed");
  c.process.kill("SIGKILL");
  await Promise.all([
    js.waitFor("event", { type: "member_quarantine", member: "c" }),
    assertNoticed(a, "c"),
    assertNoticed(b, "c"),
  ]);
  assertNoFault(a, b, js);
});

Deno.test(
  inTurn({
    name: "a seed without a route doesn't affect the other seeds",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    const settings = (member_name: string, ip: string) => ({
      lan: {
        member_name,
        port,
        symmetric_key: key,
        gossip_round_every: 1,
        ip,
        racks: { default: ["172.31.0.9", "10.77.0.1"] },
      },
    });
    await using a = startNode(lan.host(0), settings("a", "10.77.0.1"));
    await a.waitFor("overlay_socket_refused", { reason: "no_route" });
    await using b = startNode(lan.host(1), settings("b", "10.77.0.2"));
    await Promise.all([
      a.waitFor("member_in", { member: "b" }),
      b.waitFor("member_in", { member: "a" }),
    ]);
    const bound = a.events.filter(({ event }) =>
      event === "overlay_socket_bound"
    );
    assert.equal(bound.length, 1, "the socket stays");
    assertNoFault(a, b);
  },
);

Deno.test(
  inTurn({
    name: "two unicast nodes discover each other over IPv6",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    const settings = (member_name: string, ip: string) => ({
      lan: {
        member_name,
        port,
        symmetric_key: key,
        ip,
        racks: { default: ["fd77::1"] },
      },
    });
    await using a = startNode(lan.host(0), settings("a", "::"));
    await a.waitFor("overlay_started");
    await using b = startNode(lan.host(1), settings("b", "fd77::2"));
    await a.waitFor("member_in", { member: "b", address: "fd77::2" });
    await b.waitFor("member_in", { member: "a", address: "fd77::1" });
    await using js = startClient(lan.host(0), {
      name: "js",
      bridgePort: port,
      loopback: "::1",
    });
    await js.waitFor("ack", { node: "a" });
    assertNoFault(a, b, js);
  },
);

Deno.test(
  inTurn({
    name:
      "`iface` binds the address of an interface, if Deno permits reading it",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    const settings = (member_name: string, racks: readonly string[]) => ({
      lan: {
        member_name,
        port,
        symmetric_key: key,
        iface: "eth0",
        racks: { default: racks },
      },
    });
    assert.match(
      await refusalOf(lan.host(0), settings("a", [])),
      /iface: .*--allow-sys=networkInterfaces/,
    );
    const start = (host: Host, overlays: OverlaysOfNode) => {
      const [deno, run, ...main] = bundledProgram();
      const allowed = [deno!, run!, "--allow-sys=networkInterfaces", ...main];
      const options = ["--json", ...overlayOptions(overlays)];
      return new NodeProcess(host.spawn([...allowed, ...options]));
    };
    await using a = start(lan.host(0), settings("a", []));
    await a.waitFor("overlay_socket_bound", { address: "10.77.0.1" });
    await using b = start(lan.host(1), settings("b", ["10.77.0.1"]));
    await b.waitFor("member_in", { member: "a" });
    assertNoFault(a, b);
  },
);
