/**
 * Overlays on simulated paths that limit the size of packets, change ports, or refuse unicast.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Node, type OverlaySettings, startNode } from "../../mod.ts";
import { UnicastBesideGroup } from "../../src/ports/udp/unicast_beside_group.ts";
import type {
  Endpoint,
  NetworkFailure,
  UdpHandlers,
  UdpNetwork,
  UdpSocket,
} from "../../src/ports/world.ts";
import { type Simulation, simulation } from "../../src/sim/mod.ts";
import { gathered, key, multicast, textField, values } from "./worlds.ts";
import { someOf } from "../support/sim_scenario.ts";

type Path = (udp: UdpNetwork) => UdpNetwork["open"];

const unicast = (ip: string): OverlaySettings => ({
  ip,
  port: 6666,
  symmetric_key: key,
  racks: { default: ["10.0.0.1"] },
});
const listen = (node: Node) =>
  gathered(node.overlays.subscribe("office", ["chat"]));
const say = (node: Node, text: string) =>
  node.overlays.publish("office", "chat", textField(text));
const sendingBy = (socket: UdpSocket, send: UdpSocket["send"]): UdpSocket => ({
  send,
  rejoin: () => socket.rejoin(),
  close: () => socket.close(),
});

function start(
  sim: Simulation,
  ip: string,
  office: OverlaySettings,
  path?: Path,
): Promise<Node> {
  const host = sim.host(ip);
  const udp = path ? { open: path(host.udp) } : host.udp;
  return sim.settle(
    startNode(
      { warnings: false, topologies: {}, overlays: { office } },
      { ...host, udp },
    ),
  );
}

/** A router that sends from `outerPort`, and lets only answers in there. It may forward the socket's own port. */
function nat(outerPort: (to: Endpoint) => number, forwards = false): Path {
  return (udp) => (options, handlers) => {
    if (options.address === "127.0.0.1") return udp.open(options, handlers);
    const inbound = new Set<string>(), outbound = new Set<string>();
    const own = udp.open(options, {
      ...handlers,
      datagram(bytes, from) {
        if (!forwards) return;
        inbound.add(`${from.address}:${from.port}`);
        handlers.datagram(bytes, from);
      },
    });
    const outer = new Map<number, UdpSocket>();
    const open = (port: number) =>
      udp.open(
        { ...options, port },
        {
          ...handlers,
          bound() {},
          datagram(bytes, from) {
            const isAnswer = port === outerPort(from) &&
              outbound.has(`${from.address}:${from.port}`);
            if (isAnswer) handlers.datagram(bytes, from);
          },
        },
      );
    const socket = sendingBy(own, (bytes, to) => {
      if (inbound.has(`${to.address}:${to.port}`)) return own.send(bytes, to);
      outbound.add(`${to.address}:${to.port}`);
      const port = outerPort(to);
      if (!outer.has(port)) outer.set(port, open(port));
      outer.get(port)!.send(bytes, to);
    });
    return {
      ...socket,
      close: () => [own, ...outer.values()].forEach((each) => each.close()),
    };
  };
}

for (const [kind, count, cipher] of someOf(
  "tunnels",
  [
    ["unicast", 16, "aes-256-gcm"],
    ["multicast", 34, "aes-256-cbc"],
  ] as const,
)) {
  Deno.test(`all datagrams of ${count} ${kind} nodes with long names fit into a tunnel`, async () => {
    const sim = simulation({ seed: 1 });
    let largest = 0;
    const measured: Path = (udp) => (options, handlers) => {
      const socket = udp.open(options, handlers);
      return sendingBy(socket, (bytes, to) => {
        largest = Math.max(largest, bytes.length);
        socket.send(bytes, to);
      });
    };
    const nodes: Node[] = [];
    for (let n = 1; n <= count; n++) {
      const ip = `10.0.0.${n}`;
      const own = {
        cipher,
        member_name: `${n}`.padEnd(100, "n"),
        secret: "s".repeat(64),
      };
      nodes.push(
        await start(sim, ip, {
          ...kind === "unicast" ? unicast(ip) : multicast(),
          ...own,
        }, measured),
      );
    }
    const lists = nodes.map(listen);
    const types = Array.from({ length: 100 }, (_, n) => `${n}`.padEnd(24, "t"));
    nodes[0]!.overlays.subscribe("office", types);
    await sim.advanceAsync(kind === "unicast" ? 5_000 : 500);
    const text = "x".repeat(2_000);
    say(nodes[0]!, text);
    await sim.advanceAsync(100);
    for (const list of lists) assert.deepEqual(values(list), [text]);
    assert(largest > 1_100 && largest <= 1_232, `${largest} bytes`);
  });
}

Deno.test("a node behind NAT gets its events, also after its source port has changed", async () => {
  const sim = simulation({ seed: 1 });
  let port = 40_000;
  const seed = await start(sim, "10.0.0.1", unicast("10.0.0.1"));
  const box = await start(
    sim,
    "10.0.0.2",
    unicast("10.0.0.2"),
    nat(() => port),
  );
  const got = listen(box);
  await sim.advanceAsync(1_000);
  for (port of [40_000, 40_001]) {
    say(seed, `${port}`);
    await sim.advanceAsync(5_000);
    assert.deepEqual(seed.overlays.members("office").map((each) => each.port), [
      port,
    ]);
  }
  assert.deepEqual(values(got), ["40000", "40001"]);

  await sim.advanceAsync(5_000);
  sim.network.partition([["10.0.0.2"]]);
  await sim.settle(box.stop());
  say(seed, "for its next run");
  await sim.advanceAsync(100);
  sim.network.heal();
  const inherited = listen(
    await start(sim, "10.0.0.2", unicast("10.0.0.2"), nat(() => port)),
  );
  await sim.advanceAsync(1_000);
  assert.deepEqual(values(inherited), ["for its next run"]);
});

Deno.test("nodes behind two routers meet at their forwarded ports", async () => {
  const sim = simulation({ seed: 1 });
  await start(sim, "10.0.0.1", unicast("10.0.0.1"));
  const router = nat(({ address }) => 40_000 + Number(address.at(-1)), true);
  const east = await start(
    sim,
    "10.0.0.2",
    unicast("10.0.0.2"),
    router,
  );
  const west = await start(
    sim,
    "10.0.0.3",
    unicast("10.0.0.3"),
    router,
  );
  const got = listen(west);
  await sim.advanceAsync(10_000);
  say(east, "hello");
  await sim.advanceAsync(100);
  assert.deepEqual(values(got), ["hello"]);
});

Deno.test("a unicast overlay ignores the frames for a multicast overlay on its port", async () => {
  const sim = simulation({ seed: 1 });
  const { secret, multicast: group } = multicast();
  // As on Linux, the group's socket leaves the host's address free.
  const onGroup: Path = (udp) => (options, handlers) =>
    udp.open(
      options.multicast ? { ...options, address: group!.ip! } : options,
      handlers,
    );
  const other = await start(sim, "10.0.0.1", {
    ...unicast("10.0.0.1"),
    secret: secret!,
  });
  const a = await start(sim, "10.0.0.1", multicast(), onGroup);
  const got = listen(await start(sim, "10.0.0.2", multicast()));
  await sim.advanceAsync(1_000);
  say(a, "hello");
  await sim.advanceAsync(1_000);
  assert.deepEqual(
    [values(got), other.overlays.members("office")],
    [["hello"], []],
  );
});

Deno.test("a failed send counts for the group only if it went there, whatever its text", () => {
  const node = { address: "10.0.0.2", port: 6666 };
  const group = { address: "239.1.2.3", port: 6666 };
  let inner: UdpHandlers;
  const udp = new UnicastBesideGroup({
    open(_, handlers) {
      inner = handlers;
      return { send() {}, rejoin() {}, close() {} };
    },
  });
  const reported: string[] = [];
  udp.open(
    { ...group, shared: true, broadcast: false, receiveBytesMax: 1_500 },
    {
      bound() {},
      datagram() {},
      failed: ({ message }) => reported.push(message),
    },
  );
  udp.allows(node);
  const fail = (rest: Pick<NetworkFailure, "message" | "to">) =>
    inner.failed({ during: "send", code: "no_route", ...rest });
  fail({ to: node, message: "refused" });
  fail({ to: group, message: "no route, except to 10.0.0.2:6666" });
  assert.deepEqual(reported, ["no route, except to 10.0.0.2:6666"]);
});
