/**
 * Conformance suite for all implementations of `UdpNetwork`. Each case tests one statement of `world.ts`.
 *
 * No case sleeps. To show that something does _not_ arrive, a case sends another datagram after it, which does.
 *
 * @module
 */

import assert from "node:assert/strict";
import { type Bench, bytes } from "./recording.ts";

export interface ConformanceCase {
  readonly name: string;
  readonly run: (bench: Bench) => Promise<void>;
}

const GROUP = "239.77.0.1";
const OTHER_GROUP = "239.77.0.2";
const multicast = { groups: [GROUP], ttl: 1 };

/** Cases within the host that need neither multicast nor broadcast. */
const UNICAST_CASES: readonly ConformanceCase[] = [
  {
    name:
      "bound is called after open has returned, with the port that the system chose",
    async run(bench) {
      const probe = bench.open();
      assert.deepEqual(probe.events, []);
      await bench.until(probe, "bound");
      assert.deepEqual(probe.local?.address, bench.address);
      assert(probe.local!.port > 0);
    },
  },
  {
    name: "a datagram arrives with its source address",
    async run(bench) {
      const a = await bench.bind();
      const b = await bench.bind();
      a.socket.send(bytes("hello"), b.local);
      await bench.until(b, "datagram hello");
      assert.deepEqual(b.sources, [a.local]);
    },
  },
  {
    name: "a datagram to a closed port doesn't affect the next one",
    async run(bench) {
      const a = await bench.bind();
      const gone = await bench.bind();
      gone.socket.close();
      for (let n = 0; n < 10; n++) {
        a.socket.send(bytes("lost"), gone.local);
        a.socket.send(bytes("next"), a.local);
      }
      a.socket.send(bytes("last"), a.local);
      await bench.until(a, "datagram last");
      assert.deepEqual(a.events.slice(1, -1), Array(10).fill("datagram next"));
    },
  },
  {
    name: "an empty datagram arrives",
    async run(bench) {
      const a = await bench.bind();
      a.socket.send(new Uint8Array(), a.local);
      await bench.until(a, "datagram ");
    },
  },
  {
    name: "datagrams leave in the order of the calls",
    async run(bench) {
      const a = await bench.bind();
      const words = Array.from({ length: 100 }, (_, index) => `word ${index}`);
      for (const word of words) a.socket.send(bytes(word), a.local);
      await bench.until(a, "datagram word 99");
      assert.deepEqual(a.events, [
        "bound",
        ...words.map((word) => `datagram ${word}`),
      ]);
    },
  },
  {
    name: "datagrams sent before bound leave first",
    async run(bench) {
      const b = await bench.bind();
      const a = bench.open({}, ({ socket }, what) => {
        if (what === "bound") socket.send(bytes("in bound"), b.local);
      });
      a.socket.send(bytes("first"), b.local);
      a.socket.send(bytes("second"), b.local);
      await bench.until(a, "bound");
      a.socket.send(bytes("third"), b.local);
      await bench.until(b, "datagram third");
      assert.deepEqual(b.events.slice(1), [
        "datagram first",
        "datagram second",
        "datagram in bound",
        "datagram third",
      ]);
    },
  },
  {
    name: "receivers can't change each other's bytes",
    async run(bench) {
      const a = await bench.bind();
      const sent = bytes("mine");
      a.socket.send(sent, a.local);
      await bench.until(a, "datagram mine");
      a.socket.send(sent, a.local);
      await bench.until(a, "datagram mine");
      assert.deepEqual(sent, bytes("mine"));
    },
  },
  {
    name: "a port of a socket that doesn't share it is in use",
    async run(bench) {
      const holder = await bench.bind();
      const { port } = holder.local;
      const late = bench.open({ port });
      await bench.untilFailed(late, "bind", "address_in_use");
      const sharing = bench.open({ port, shared: true });
      await bench.untilFailed(sharing, "bind", "address_in_use");
      assert(
        sharing.failures[0]!.message.startsWith(
          `Cannot bind ${bench.address}:${port}`,
        ),
      );
      assert.deepEqual(late.events.length, 1);
    },
  },
  {
    name: "a closed socket frees its port",
    async run(bench) {
      const first = await bench.bind();
      first.socket.close();
      const second = await bench.bind({ port: first.local.port });
      assert.deepEqual(second.local, first.local);
    },
  },
  {
    name: "a socket closed in its bound handler frees its port",
    async run(bench) {
      const brief = bench.open({}, ({ socket }) => socket.close());
      await bench.until(brief, "bound");
      await bench.bind({ port: brief.local!.port });
      assert.deepEqual(brief.events, ["bound"]);
    },
  },
  {
    name:
      "if sockets share a port, the last one bound receives unicast datagrams",
    async run(bench) {
      const first = await bench.bind({ shared: true });
      const last = await bench.bind({ shared: true, port: first.local.port });
      last.socket.send(bytes("hello"), first.local);
      await bench.until(last, "datagram hello");
      assert.deepEqual(first.events, ["bound"]);
    },
  },
  {
    name: "an address of another host can't be bound",
    async run(bench) {
      const probe = bench.open({ address: "192.0.2.1" });
      await bench.untilFailed(probe, "bind", "address_unavailable");
    },
  },
  {
    name: "a host name can't be bound or sent to",
    async run(bench) {
      const named = bench.open({ address: "localhost" });
      await bench.untilFailed(named, "bind", "address_unavailable");
      const probe = await bench.bind();
      probe.socket.send(bytes("hello"), { address: "localhost", port: 9 });
      await bench.untilFailed(probe, "send", "no_route");
    },
  },
  {
    name: "a datagram longer than the limit is truncated, even the first one",
    async run(bench) {
      for (const receiveBytesMax of [1, 5, 6]) {
        const receiver = await bench.bind({ receiveBytesMax });
        for (const word of ["abcdefghijklmnopqrstuvwxyz", "0123456789"]) {
          receiver.socket.send(bytes(word), receiver.local);
          await bench.until(
            receiver,
            `datagram ${word.slice(0, receiveBytesMax)}`,
          );
        }
      }
    },
  },
  {
    name: "a datagram too large for UDP is refused, and the next one leaves",
    async run(bench) {
      const probe = await bench.bind();
      probe.socket.send(new Uint8Array(65_508), probe.local);
      probe.socket.send(bytes("small"), probe.local);
      await bench.until(probe, "datagram small");
      await bench.untilFailed(probe, "send", "too_large");
    },
  },
  {
    name: "datagrams can't be sent to port 0 or above 65535",
    async run(bench) {
      for (const port of [0, 65_536, -1]) {
        const probe = await bench.bind();
        probe.socket.send(bytes("hello"), { address: bench.address, port });
        assert.deepEqual(probe.events, ["bound"]);
        await bench.untilFailed(probe, "send", "no_route");
      }
    },
  },
  {
    name: "no handler is called after close, which may be called twice",
    async run(bench) {
      const closed = await bench.bind();
      const other = await bench.bind();
      closed.socket.send(bytes("late"), closed.local);
      closed.socket.send(new Uint8Array(65_508), closed.local);
      closed.socket.close();
      closed.socket.close();
      closed.socket.send(bytes("later"), closed.local);
      closed.socket.rejoin();
      other.socket.send(bytes("to nobody"), closed.local);
      other.socket.send(bytes("marker"), other.local);
      await bench.until(other, "datagram marker");
      assert.deepEqual(closed.events, ["bound"]);
    },
  },
  {
    name: "a socket closed before it was bound calls no handler",
    async run(bench) {
      const fine = bench.open();
      const hopeless = bench.open({ address: "192.0.2.1" });
      fine.socket.close();
      hopeless.socket.close();
      await bench.bind();
      assert.deepEqual([...fine.events, ...hopeless.events], []);
    },
  },
  {
    name: "a socket closed by its own handler calls no more handlers",
    async run(bench) {
      const a = await bench.bind();
      const b = bench.open({}, ({ socket }, what) => {
        if (what === "datagram one") socket.close();
      });
      await bench.until(b, "bound");
      a.socket.send(bytes("one"), b.local!);
      a.socket.send(bytes("two"), b.local!);
      a.socket.send(bytes("marker"), a.local);
      await bench.until(a, "datagram marker");
      await bench.until(b, "datagram one");
      assert.deepEqual(b.events, ["bound", "datagram one"]);
    },
  },
];

/** Cases with multicast, broadcast and a changing interface. Never run them on a shared network. */
const MULTICAST_CASES: readonly ConformanceCase[] = [
  {
    name:
      "a multicast datagram returns to its sender, from the interface's address",
    async run(bench) {
      const probe = await bench.bind({
        address: "0.0.0.0",
        multicast: { ...multicast, interfaceAddress: bench.address },
      });
      const { port } = probe.local;
      probe.socket.send(bytes("hello"), { address: GROUP, port });
      await bench.until(probe, "datagram hello");
      assert.deepEqual(probe.sources, [{ address: bench.address, port }]);
    },
  },
  {
    name: "a multicast datagram reaches all sockets that share the port",
    async run(bench) {
      const options = { address: "0.0.0.0", shared: true, multicast };
      const first = await bench.bind(options);
      const { port } = first.local;
      const others = [
        await bench.bind({ ...options, port }),
        await bench.bind({ ...options, port }),
      ];
      others[0]!.socket.send(bytes("all"), { address: GROUP, port });
      for (const probe of [first, ...others]) {
        await bench.until(probe, "datagram all");
      }
    },
  },
  {
    name: "a socket receives only from groups it has joined",
    async run(bench) {
      const probe = await bench.bind({ address: "0.0.0.0", multicast });
      const { port } = probe.local;
      const two = { groups: [GROUP, OTHER_GROUP], ttl: 1 };
      probe.socket.send(bytes("elsewhere"), { address: OTHER_GROUP, port });
      probe.socket.send(bytes("here"), { address: GROUP, port });
      await bench.until(probe, "datagram here");
      assert.deepEqual(probe.events, ["bound", "datagram here"]);
      const both = await bench.bind({ address: "0.0.0.0", multicast: two });
      for (const address of two.groups) {
        both.socket.send(bytes(address), { address, port: both.local.port });
        await bench.until(both, `datagram ${address}`);
      }
    },
  },
  {
    name:
      "a socket bound to the host's address receives no multicast datagrams",
    async run(bench) {
      const probe = await bench.bind({ multicast });
      probe.socket.send(bytes("ignored"), {
        address: GROUP,
        port: probe.local.port,
      });
      probe.socket.send(bytes("marker"), probe.local);
      await bench.until(probe, "datagram marker");
      assert.deepEqual(probe.events, ["bound", "datagram marker"]);
    },
  },
  {
    name: "a socket can't join on an interface that the host doesn't have",
    async run(bench) {
      const probe = bench.open({
        address: "0.0.0.0",
        multicast: { ...multicast, interfaceAddress: "192.0.2.1" },
      });
      await bench.untilFailed(probe, "join", "interface_gone");
      assert.deepEqual(probe.events.length, 1);
    },
  },
  {
    name: "a socket can't join an address that isn't multicast",
    async run(bench) {
      const probe = bench.open({
        address: "0.0.0.0",
        multicast: { groups: ["10.1.1.1"], ttl: 1 },
      });
      await bench.untilFailed(probe, "join", "interface_gone");
    },
  },
  {
    name: "a TTL outside 1 to 255 is refused",
    async run(bench) {
      for (const ttl of [0, 256, 1.5]) {
        const probe = bench.open({
          address: "0.0.0.0",
          multicast: { ...multicast, ttl },
        });
        await bench.untilFailed(probe, "join", "unknown");
      }
    },
  },
  {
    name:
      "a broadcast reaches all sockets on the port, if the sender may broadcast",
    async run(bench) {
      const sender = await bench.bind({
        address: "0.0.0.0",
        broadcast: true,
        shared: true,
      });
      const other = await bench.bind({
        address: "0.0.0.0",
        shared: true,
        port: sender.local.port,
      });
      const everyone = {
        address: bench.address.replace(/\d+$/, "255"),
        port: sender.local.port,
      };
      sender.socket.send(bytes("all"), everyone);
      await bench.until(sender, "datagram all");
      await bench.until(other, "datagram all");
      other.socket.send(bytes("forbidden"), everyone);
      await bench.untilFailed(other, "send", "no_route");
    },
  },
  {
    name: "rejoining doesn't affect a working socket",
    async run(bench) {
      const probe = await bench.bind({
        address: "0.0.0.0",
        multicast: { ...multicast, interfaceAddress: bench.address },
      });
      for (const word of ["one", "two", "three"]) {
        probe.socket.rejoin();
        probe.socket.send(bytes(word), {
          address: GROUP,
          port: probe.local.port,
        });
        await bench.until(probe, `datagram ${word}`);
      }
      assert.deepEqual(probe.events.length, 4);
    },
  },
  {
    name:
      "no datagram leaves while the interface is down, and all works when it is up again",
    async run(bench) {
      const probe = await bench.bind({
        address: "0.0.0.0",
        multicast: { ...multicast, interfaceAddress: bench.address },
      });
      const neighbour = {
        address: bench.address.replace(/\d+$/, "99"),
        port: 9,
      };
      await bench.setInterface("down");
      probe.socket.send(bytes("lost"), neighbour);
      await bench.untilFailed(probe, "send", "no_route");
      await bench.setInterface("up");
      probe.socket.send(bytes("back"), {
        address: GROUP,
        port: probe.local.port,
      });
      await bench.until(probe, "datagram back");
    },
  },
  {
    name:
      "if its interface was deleted and created again, a socket receives from its groups after rejoining",
    async run(bench) {
      const on = { groups: [GROUP], interfaceAddress: bench.address, ttl: 1 };
      const probe = await bench.bind({ address: "0.0.0.0", multicast: on });
      const { port } = probe.local;
      await bench.setInterface("deleted");
      assert.deepEqual(probe.events, ["bound"]);
      probe.socket.send(bytes("lost"), { address: GROUP, port });
      await bench.untilFailed(probe, "send", "no_route");
      probe.socket.rejoin();
      await bench.untilFailed(probe, "join", "interface_gone");
      await bench.setInterface("up");
      const sender = await bench.bind({
        address: "0.0.0.0",
        multicast: { ...on, groups: [] },
      });
      sender.socket.send(bytes("deaf"), { address: GROUP, port });
      sender.socket.send(bytes("marker"), { address: bench.address, port });
      await bench.until(probe, "datagram marker");
      assert(!probe.events.includes("datagram deaf"));
      probe.socket.rejoin();
      probe.socket.send(bytes("mended"), { address: GROUP, port });
      await bench.until(probe, "datagram mended");
    },
  },
  {
    name: "without a route or an interface, a socket can't join a group",
    async run(bench) {
      await bench.setInterface("deleted");
      const probe = bench.open({ address: "0.0.0.0", multicast });
      await bench.untilFailed(probe, "join", "no_route");
      await bench.setInterface("up");
      await bench.bind({ address: "0.0.0.0", multicast });
    },
  },
  {
    name: "the address of a deleted interface can't be bound",
    async run(bench) {
      await bench.setInterface("deleted");
      const probe = bench.open();
      await bench.untilFailed(probe, "bind", "address_unavailable");
      await bench.setInterface("up");
      await bench.bind();
    },
  },
];

/** Cases for a host with an IPv6 address and an interface called eth0. */
const IPV6_CASES: readonly ConformanceCase[] = [
  {
    name: "unicast works over IPv6",
    async run(bench) {
      const probe = await bench.bind();
      probe.socket.send(bytes("hello"), probe.local);
      await bench.until(probe, "datagram hello");
      assert.deepEqual(probe.sources, [probe.local]);
    },
  },
  {
    name: "a socket joins an IPv6 group on an interface given by name",
    async run(bench) {
      const on = { groups: ["ff15::77"], interfaceAddress: "::%eth0", ttl: 1 };
      const probe = await bench.bind({ address: "::", multicast: on });
      probe.socket.send(bytes("hello"), {
        address: "ff15::77",
        port: probe.local.port,
      });
      await bench.until(probe, "datagram hello");
    },
  },
  {
    name: "an IPv6 interface given by number is refused",
    async run(bench) {
      const on = { groups: ["ff15::77"], interfaceAddress: "::%1", ttl: 1 };
      const probe = bench.open({ address: "::", multicast: on });
      await bench.untilFailed(probe, "join", "unknown");
    },
  },
];

/** Cases for a process without permission for the host's address. */
const FORBIDDEN_CASES: readonly ConformanceCase[] = [
  {
    name: "a bind without permission is refused, and doesn't throw",
    async run(bench) {
      const probe = bench.open();
      await bench.untilFailed(probe, "bind", "permission_denied");
      assert.match(probe.failures[0]!.message, /--allow-net/);
    },
  },
];

/** The cases by requirements. */
export const SUITES = {
  unicast: UNICAST_CASES,
  multicast: MULTICAST_CASES,
  ipv6: IPV6_CASES,
  loopback: MULTICAST_CASES.slice(0, 3),
  forbidden: FORBIDDEN_CASES,
} as const;

export type SuiteName = keyof typeof SUITES;
