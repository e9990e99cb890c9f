/**
 * The program of a box in the LAN trial: a node with a topology, a cookie and a multicast overlay. Twice a second, it calls
 * all connected nodes and publishes an event. It prints what it sees as JSON.
 *
 * @module
 */
import { createSocket } from "node:dgram";
import { connect, createServer } from "node:net";
import process from "node:process";
import { createInterface } from "node:readline";
import { startNode } from "../../../mod.ts";
import { encodeHeartbeat } from "../../../src/wire/libcluster/heartbeat.ts";

export interface BoxOptions {
  /** `multicast_if` and `local_iface_address`. */
  on?: string;
  name?: string;
  /** Runs with --allow-net alone. */
  netOnly?: boolean;
  /** Null: no cookie. */
  distribution?: object | null;
  /** The overlay's group. */
  group?: string;
  /** Not a node: records who sends to the groups or dials it. Announces the names and dials the addresses that it reads. */
  isBystander?: boolean;
}

const id = Number(process.argv[2]);
const options: BoxOptions = JSON.parse(process.argv[3]!);
const { on, name, distribution, group = "239.255.1.1" } = options;
const obey = options.isBystander ? runBystander() : await runNode();
for await (const line of createInterface({ input: process.stdin })) obey(line);
process.exit();

/** `atMs` is when the call or the event began. */
function saw(what: string, atMs = Date.now()) {
  console.log(JSON.stringify({ what, atMs }));
}

async function runNode() {
  const multicast = {
    ip: group,
    ttl: 1,
    local_port: 7_000 + id,
    ...on && { local_iface_address: on },
  };
  const node = await startNode({
    ...name && { name },
    topologies: { lan: { announce: true, ...on && { multicast_if: on } } },
    ...distribution !== null &&
      {
        distribution: { cookie: "32 other random characters", ...distribution },
      },
    overlays: {
      bus: {
        port: 6666,
        symmetric_key: "32 random characters, not a word",
        multicast,
      },
    },
  });
  console.log(JSON.stringify({ name: node.name }));
  node.events.subscribe(({ type }) => {
    if (/^(peer|node)_/.test(type)) saw(type);
  });
  (async () => {
    for await (const { fields } of node.overlays.subscribe("bus", ["tick"])) {
      const [from, atMs] = String(fields[0]!.value).split(" ");
      saw(`event ${from}`, Number(atMs));
    }
  })();
  const timer = setInterval(() => {
    const atMs = Date.now(), value = `${id} ${atMs}`;
    if (node.health().isReady) saw("ready");
    node.overlays.publish("bus", "tick", [{ id: 1, type: "string", value }]);
    for (const { node: to } of node.nodes()) {
      node.erlang.rpc(to, "erlang", "nodes", [])
        .then(() => saw(`call ${to}`, atMs), () => saw("failed call"));
    }
  }, 500);
  return () => {
    clearInterval(timer);
    void node.stop();
  };
}

function runBystander() {
  const gossip = listen("233.252.1.32", 45_892);
  listen(group, 6666);
  createServer((client) => {
    saw("dialled");
    client.destroy();
  }).listen(4369, "0.0.0.0", () => console.log('{"name":"bystander"}'));
  return (line: string) => {
    if (line.includes("@")) {
      const bytes = encodeHeartbeat(line);
      setInterval(() => gossip.send(bytes, 45_892, "233.252.1.32"), 500);
    } else {
      connect(4369, line, () => saw("open")).on("error", () => saw("closed"));
    }
  };
}

function listen(group: string, port: number) {
  const socket = createSocket("udp4");
  socket.on("message", (_, from) => saw(`datagram ${from.address}`));
  return socket.bind(port, () => socket.addMembership(group));
}
