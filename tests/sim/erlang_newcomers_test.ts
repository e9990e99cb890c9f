/** A new Erlang node doesn't dial Rookery's nodes, so those that wait for broadcasts must find it soon. */

import assert from "node:assert/strict";
import { type Node, type NodeEvent, startNode } from "rookery";
import { simulation } from "rookery/sim";
import { createMachine } from "xstate";
import type { TcpNetwork, TcpSocket } from "../../src/ports/world.ts";
import { formOf } from "../../src/wire/distribution/mod.ts";

const cookie = "32_random_characters_not_a_word";
const seed = "app@10.0.0.101";

/** Nodes at these addresses play Erlang's: their connections lack Rookery's flag, and they don't look for others. */
const isErlang = (address: string): boolean => /\.1\d\d$/.test(address);

const rookeryFlag = Array.from({ length: 64 }, (_, bit) => 1n << BigInt(bit))
  .find((flag) => formOf(flag).isRookery)!;

function disguised(tcp: TcpNetwork, own: string): TcpNetwork {
  const hideFlag = (socket: TcpSocket, peer: string): TcpSocket => {
    const write = socket.write.bind(socket);
    socket.write = (bytes) => {
      const isName = bytes[1] === bytes.length - 2 && bytes[2] === 78;
      if (isName && [own, peer].some(isErlang)) {
        const view = new DataView(bytes.buffer, bytes.byteOffset);
        view.setBigUint64(3, view.getBigUint64(3) & ~rookeryFlag);
      }
      return write(bytes);
    };
    return socket;
  };
  return {
    connect: (to, handlers) => hideFlag(tcp.connect(to, handlers), to.host),
    listen: (at, handlers) =>
      tcp.listen(at, {
        ...handlers,
        accepted: (socket, remote, local) =>
          handlers.accepted(hideFlag(socket, remote.address), remote, local),
      }),
  };
}

function cluster() {
  const sim = simulation({ seed: 1 }), nodes: Node[] = [];
  return {
    sim,
    async start(n: number): Promise<Node> {
      const address = `10.0.0.${n}`, host = sim.host(address);
      const distribution = {
        cookie,
        tls: false,
        connect_all: !isErlang(address),
      };
      const node = await sim.settle(startNode(
        {
          name: `app@${address}`,
          topologies: {},
          warnings: false,
          distribution,
        },
        { ...host, tcp: disguised(host.tcp, address) },
      ));
      nodes.push(node);
      return node;
    },
    async [Symbol.asyncDispose]() {
      await sim.settle(Promise.all(nodes.map((node) => node.stop())));
    },
  };
}

for (const order of ["before", "after"]) {
  Deno.test(`a node that subscribes ${order} it connects gets the broadcasts of Erlang nodes soon after they join`, async () => {
    await using made = cluster();
    const { sim, start } = made, received: unknown[] = [];
    await start(101);
    // These don't learn of a new node for seconds, so asking them is useless.
    for (const n of [2, 3, 4]) await sim.settle((await start(n)).connect(seed));
    const node = await start(1);
    const subscribe = () =>
      node.pubsub("Shop.PubSub").subscribe("orders", (n) => received.push(n));
    if (order === "before") subscribe();
    await sim.settle(node.connect(seed));
    await sim.advanceAsync(100);
    if (order === "after") subscribe();
    for (const n of [102, 103, 104, 105, 106]) {
      const newcomer = await start(n), pubsub = newcomer.pubsub("Shop.PubSub");
      await sim.settle(newcomer.connect(seed));
      await sim.advanceAsync(1_100);
      pubsub.broadcast("orders", n);
      await sim.advanceAsync(50);
      assert.deepEqual(received.splice(0), [n]);
      await sim.settle(newcomer.stop());
    }
  });
}

Deno.test("a node asks Erlang nodes often only while it has a member of a group", async () => {
  await using made = cluster();
  const { sim, start } = made;
  await start(101);
  const node = await start(1);
  const answersIn10s = async (): Promise<number> => {
    await sim.advanceAsync(1_000);
    const before = node.nodes()[0]!.messagesIn;
    await sim.advanceAsync(10_000);
    return node.nodes()[0]!.messagesIn - before;
  };
  node.spawn("caller", createMachine({}));
  await sim.settle(node.connect(seed));
  assert.equal(await answersIn10s(), 2);
  const member = node.erlang.spawn("member", createMachine({}), {
    groups: ["prices"],
  });
  assert(await answersIn10s() >= 19);
  member.stop();
  assert.equal(await answersIn10s(), 2);
});

Deno.test("a node with a global name warns once when it is hidden", async () => {
  await using made = cluster();
  const { sim, start } = made, node = await start(1), warnings: string[] = [];
  node.events.subscribe((event: NodeEvent) => {
    if (event.type === "distribution_warning") warnings.push(event.message);
  });
  node.spawn("prices", createMachine({}), { global: "prices" });
  await sim.advanceAsync(20_000);
  assert.equal(warnings.length, 0);
  await sim.settle(
    node.reconfigureDistribution({ cookie, tls: false, hidden: true }),
  );
  await sim.advanceAsync(20_000);
  assert.equal(warnings.length, 1);
  assert.match(warnings[0]!, /hidden node.*global.*prices/);
});
