/**
 * Checks that an implementation of `TcpNetwork`, real or simulated, keeps the promises of `src/ports/tcp/world.ts`.
 *
 * The cases don't sleep. To show that something does *not* happen, they wait for a later event on the same connection.
 *
 * @module
 */

import assert from "node:assert/strict";
import {
  type IncomingConnections,
  TCP_WAITING_BYTES_HIGH,
  TCP_WAITING_BYTES_LOW,
} from "../../../src/ports/world.ts";
import {
  bytes,
  isExactly,
  pattern,
  type TcpBench,
  type TcpProbe,
  text,
} from "./recording.ts";

/** A case of the suite. */
export interface TcpCase {
  readonly name: string;
  readonly run: (bench: TcpBench) => Promise<void>;
}

/** More bytes than the system accepts while the receiver doesn't read. */
const TOO_MUCH = 20_000_000;

/** Some resolvers answer every name. This one never reaches them, because a label in DNS has at most 63 characters. */
const UNRESOLVABLE = `${"x".repeat(64)}.invalid`;

/** Cases about connecting and listening. */
const CONNECTING_CASES: readonly TcpCase[] = [
  {
    name: "no handler is called before connect and listen have returned",
    async run(bench) {
      const listening = bench.listen();
      assert.deepEqual(listening.events, []);
      await bench.waitFor(listening, "listening");
      assert(listening.local!.port > 0);
      assert.equal(listening.local!.address, bench.address);
      const client = bench.connect({ port: listening.local!.port });
      assert.deepEqual(client.events, []);
      await bench.waitFor(client, "opened");
    },
  },
  {
    name: "both sides know each other's address",
    async run(bench) {
      const { client, server } = await bench.pair();
      assert.deepEqual(client.remote, server.local);
      assert.deepEqual(client.local, server.remote);
      assert.equal(client.remote!.address, bench.address);
    },
  },
  {
    name: "a connection to a port without a listener is refused",
    async run(bench) {
      const listening = await bench.listening();
      const { port } = listening.local;
      listening.listener.close();
      const client = bench.connect({ port });
      await bench.waitFor(client, "closed connect refused");
      assert.deepEqual(client.events, ["closed connect refused"]);
      assert(
        client.failures[0]!.message.startsWith(
          `Cannot connect to ${bench.address}:${port}`,
        ),
      );
    },
  },
  {
    name: "a name that can't be resolved is not found",
    async run(bench) {
      const client = bench.connect({ host: UNRESOLVABLE, port: 9 });
      await bench.waitFor(client, "closed resolve not_found");
      assert.deepEqual(client.events.length, 1);
    },
  },
  {
    name: "connecting to an invalid port fails, and so does listening",
    async run(bench) {
      for (const port of [65_536, -1]) {
        const client = bench.connect({ port });
        assert.deepEqual(client.events, []);
        await bench.waitFor(client, "closed connect unreachable");
        const listening = bench.listen({ port });
        await bench.waitFor(listening, "failed listen address_unavailable");
      }
    },
  },
  {
    name: "a port with a listener is in use",
    async run(bench) {
      const first = await bench.listening();
      const { port } = first.local;
      const second = bench.listen({ port });
      await bench.waitFor(second, "failed listen address_in_use");
      const everywhere = bench.listen({ port, address: "0.0.0.0" });
      await bench.waitFor(everywhere, "failed listen address_in_use");
      assert.deepEqual(
        [second.events.length, everywhere.events.length],
        [1, 1],
      );
      assert(
        second.failures[0]!.message.startsWith(
          `Cannot listen on ${bench.address}:${port}`,
        ),
      );
    },
  },
  {
    name: "a port is free once its listener is closed",
    async run(bench) {
      const first = await bench.listening();
      const { port } = first.local;
      const client = bench.connect({ port });
      await bench.until(() => first.accepted.length > 0);
      first.listener.close();
      first.listener.close();
      await bench.listening({ port });
      client.socket.write(bytes("still there"));
      await bench.until(() => text(first.accepted[0]!) === "still there");
    },
  },
  {
    name: "a listener that probes itself doesn't report the probe",
    async run(bench) {
      const { listener, local, accepted } = await bench.listening();
      let probes = 0;
      listener.probe(() => probes++);
      const client = bench.connect({ port: local.port });
      await bench.until(() => accepted.length > 0);
      await bench.waitFor(client, "opened");
      assert.deepEqual(accepted.map(({ remote }) => remote), [client.local]);
      assert(probes > 0);
    },
  },
  {
    name: "a connection that must make room gets the reason",
    async run(bench) {
      const evictions: (() => void)[] = [];
      let proved = 0;
      let released = 0;
      const connections: IncomingConnections = {
        admit(_address, evict) {
          evictions.push(evict);
          return { prove: () => proved++, release: () => released++ };
        },
      };
      const { local, accepted } = await bench.listening({ connections });
      bench.connect({ port: local.port });
      await bench.until(() => accepted.length > 0);
      const [server] = accepted;
      server!.socket.prove();
      assert.deepEqual([proved, released], [1, 0]);
      evictions[0]!();
      assert.deepEqual(server!.events, ["accepted", "closed read evicted"]);
      bench.connect({ port: local.port });
      await bench.until(() => accepted.length > 1 && released > 0);
      assert.equal(released, 1);
    },
  },
  {
    name: "listening on an address that the host doesn't have fails",
    async run(bench) {
      for (const address of ["192.0.2.1", "localhost"]) {
        const listening = bench.listen({ address });
        await bench.waitFor(listening, "failed listen address_unavailable");
      }
    },
  },
  {
    name: "a listener on all addresses accepts connections to one of them",
    async run(bench) {
      const listening = await bench.listening({ address: "0.0.0.0" });
      const client = bench.connect({ port: listening.local.port });
      await bench.waitFor(client, "opened");
      await bench.until(() => listening.accepted.length > 0);
      assert.deepEqual(listening.accepted[0]!.local, client.remote);
    },
  },
  {
    name: "a connection that the listener refuses is closed",
    async run(bench) {
      const listening = await bench.listening(
        {},
        {
          takes(socket) {
            socket.write(bytes("no"));
            return false;
          },
        },
      );
      const client = bench.connect({ port: listening.local.port });
      await bench.waitFor(client, "closed");
      assert.equal(text(client), "no");
      assert.deepEqual(client.events, ["opened", "received", "closed"]);
    },
  },
  {
    name: "a connection may be closed within accepted and opened",
    async run(bench) {
      const listening = await bench.listening(
        {},
        { onEvent: ({ socket }) => socket.close() },
      );
      const { port } = listening.local;
      const client = bench.connect({ port });
      await bench.waitFor(client, "closed");
      const brief = bench.connect({ port }, ({ socket }) => socket.close());
      await bench.until(() => listening.accepted.length === 2);
      const last = bench.connect({ port });
      await bench.waitFor(last, "closed");
      assert.deepEqual(brief.events, ["opened"]);
      for (const { events } of listening.accepted) {
        assert.deepEqual(events, ["accepted"]);
      }
    },
  },
  {
    name: "connections and listeners that are closed at once get no events",
    async run(bench) {
      const listening = await bench.listening();
      const { port } = listening.local;
      const hopeless = bench.connect({ host: UNRESOLVABLE, port });
      const fine = bench.connect({ port });
      const closed = bench.listen();
      for (const { socket } of [hopeless, fine]) socket.destroy();
      closed.listener.close();
      const marker = bench.connect({ port });
      await bench.waitFor(marker, "opened");
      assert.deepEqual(
        [...hopeless.events, ...fine.events, ...closed.events],
        [],
      );
    },
  },
  {
    name: "a hundred connections work side by side",
    async run(bench) {
      const listening = await bench.listening(
        {},
        {
          onEvent({ socket, chunks }, what) {
            if (what === "received") socket.write(chunks.at(-1)!);
          },
        },
      );
      const { port } = listening.local;
      const clients = Array.from(
        { length: 100 },
        () => bench.connect({ port }),
      );
      const words = clients.map((_, index) => `I am number ${index}`);
      clients.forEach(({ socket }, index) =>
        socket.write(bytes(words[index]!))
      );
      await bench.until(() =>
        clients.every((client, index) => text(client) === words[index])
      );
    },
  },
];

/** Cases about transmitted bytes. */
const BYTES_CASES: readonly TcpCase[] = [
  {
    name: "bytes arrive in order, including those written before opened",
    async run(bench) {
      const listening = await bench.listening();
      const client = bench.connect(
        { port: listening.local.port },
        ({ socket }, what) => {
          if (what === "opened") socket.write(bytes("three "));
        },
      );
      client.socket.write(bytes("one "));
      client.socket.write(bytes("two "));
      await bench.waitFor(client, "opened");
      client.socket.write(bytes("four"));
      await bench.until(() => listening.accepted.length > 0);
      const server = listening.accepted[0]!;
      await bench.until(() => text(server) === "one two three four");
      server.socket.write(bytes("answer"));
      await bench.until(() => text(client) === "answer");
    },
  },
  {
    name: "a thousand small writes within one tick arrive in order",
    async run(bench) {
      const { client, server } = await bench.pair();
      const words = Array.from({ length: 1_000 }, (_, index) => `w${index};`);
      for (const word of words) client.socket.write(bytes(word));
      const all = words.join("");
      await bench.until(() => server.bytesReceived >= all.length);
      assert.equal(text(server), all);
    },
  },
  {
    name:
      "alternating small and large writes arrive in order, and empty ones have no effect",
    async run(bench) {
      const { client, server } = await bench.pair();
      const all = pattern(5_000_000);
      const sizes = [1, 0, 100, 16_383, 16_384, 70_000, 3, 1_500_000, 65_536];
      for (let at = 0, turn = 0; at < all.length; turn++) {
        const end = at + sizes[turn % sizes.length]!;
        client.socket.write(all.slice(at, end));
        at = Math.min(end, all.length);
      }
      await bench.until(() => server.bytesReceived >= all.length);
      assert(isExactly(server, all));
      assert(server.chunks.every(({ length }) => length > 0));
    },
  },
  {
    name: "20 MB go both ways at the same time",
    async run(bench) {
      const { client, server } = await bench.pair();
      const all = pattern(TOO_MUCH);
      for (const { socket } of [client, server]) {
        assert.equal(socket.write(all.slice()), false);
      }
      await bench.until(() =>
        client.bytesReceived >= all.length && server.bytesReceived >= all.length
      );
      assert(isExactly(client, all) && isExactly(server, all));
    },
  },
  {
    name: "receivers may modify their bytes",
    async run(bench) {
      const { client, server } = await bench.pair();
      const sent = bytes("mine");
      client.socket.write(sent.slice());
      await bench.until(() => server.bytesReceived === 4);
      for (const chunk of server.chunks) chunk.fill(0);
      client.socket.write(sent.slice());
      await bench.until(() => server.bytesReceived === 8);
      assert.equal(text(server), "\0\0\0\0mine");
      assert.equal(server.chunks[0]!.slice(0, 1).byteOffset, 0, "a Buffer?");
    },
  },
  {
    name:
      "write returns false above the upper limit, and drained follows below the lower one",
    async run(bench) {
      const { client, server } = await bench.pair();
      server.socket.pause();
      const chunk = pattern(50_000);
      let written = 0;
      while (client.socket.write(chunk.slice())) {
        written += chunk.length;
        assert(client.socket.waitingBytes <= TCP_WAITING_BYTES_HIGH);
        await Promise.resolve();
      }
      written += chunk.length;
      assert(client.socket.waitingBytes > TCP_WAITING_BYTES_HIGH);
      client.socket.write(new Uint8Array(TOO_MUCH));
      written += TOO_MUCH;
      assert.deepEqual(client.events, ["opened"]);
      let waitingWhenDrained: number | undefined;
      server.socket.resume();
      await bench.until(() => {
        if (client.events.includes("drained")) {
          waitingWhenDrained ??= client.socket.waitingBytes;
        }
        return server.bytesReceived === written;
      });
      await bench.waitFor(client, "drained");
      assert(
        waitingWhenDrained === undefined ||
          waitingWhenDrained < TCP_WAITING_BYTES_LOW,
      );
      assert.deepEqual(client.events, ["opened", "drained"]);
      assert.equal(client.socket.write(chunk.slice()), true);
    },
  },
  {
    name: "a paused socket gets no events, and its peer's bytes wait",
    async run(bench) {
      const { client, server } = await bench.pair();
      const echo = await bench.pair();
      server.socket.pause();
      const all = pattern(TOO_MUCH);
      client.socket.write(all.slice());
      echo.client.socket.write(bytes("marker"));
      await bench.until(() => text(echo.server) === "marker");
      assert.deepEqual(server.events, ["accepted"]);
      assert(client.socket.waitingBytes > 0);
      server.socket.resume();
      await bench.until(() => server.bytesReceived === all.length);
      assert(isExactly(server, all));
      assert.equal(client.socket.waitingBytes, 0);
    },
  },
  {
    name:
      "a socket that pauses within received gets at most a read or two more",
    async run(bench) {
      const listening = await bench.listening(
        {},
        {
          onEvent({ socket }, what) {
            if (what === "received") socket.pause();
          },
        },
      );
      const client = bench.connect({ port: listening.local.port });
      client.socket.write(new Uint8Array(TOO_MUCH));
      await bench.until(() => (listening.accepted[0]?.bytesReceived ?? 0) > 0);
      const [server] = listening.accepted as [TcpProbe];
      const marker = await bench.pair();
      marker.client.socket.write(bytes("marker"));
      await bench.until(() => marker.server.bytesReceived > 0);
      assert(server.bytesReceived <= 3 * 65_536, `${server.bytesReceived}`);
    },
  },
];

/** Cases about the end of connections. */
const ENDING_CASES: readonly TcpCase[] = [
  {
    name:
      "close sends the waiting data, and the peer gets a regular end once, as the last event",
    async run(bench) {
      const { client, server } = await bench.pair();
      const all = pattern(3_000_000);
      client.socket.write(all.slice());
      client.socket.close();
      client.socket.close();
      assert.equal(client.socket.write(bytes("ignored")), true);
      await bench.waitFor(server, "closed");
      assert(isExactly(server, all));
      assert.deepEqual(server.events, ["accepted", "received", "closed"]);
      assert.deepEqual(client.events, ["opened"]);
    },
  },
  {
    name: "close before opened sends the waiting data",
    async run(bench) {
      const listening = await bench.listening();
      const client = bench.connect({ port: listening.local.port });
      client.socket.write(bytes("goodbye"));
      client.socket.close();
      await bench.until(() => listening.accepted.length > 0);
      const [server] = listening.accepted as [TcpProbe];
      await bench.waitFor(server, "closed");
      assert.equal(text(server), "goodbye");
      assert.deepEqual(client.events, []);
    },
  },
  {
    name: "destroy drops the waiting data, and the peer gets a reset",
    async run(bench) {
      const { client, server } = await bench.pair();
      client.socket.write(new Uint8Array(TOO_MUCH));
      await bench.until(() => server.bytesReceived > 0);
      client.socket.destroy();
      client.socket.destroy();
      client.socket.close();
      await bench.waitFor(server, "closed read reset");
      assert(server.bytesReceived < TOO_MUCH);
      assert.deepEqual(server.events, [
        "accepted",
        "received",
        "closed read reset",
      ]);
      assert.deepEqual(client.events, ["opened"]);
    },
  },
  {
    name: "a socket with unread bytes gets the end after them",
    async run(bench) {
      const { client, server } = await bench.pair();
      server.socket.pause();
      client.socket.write(bytes("last words"));
      client.socket.close();
      const marker = await bench.pair();
      assert.deepEqual(server.events, ["accepted"]);
      marker.client.socket.destroy();
      server.socket.resume();
      await bench.waitFor(server, "closed");
      assert.equal(text(server), "last words");
    },
  },
  {
    name: "a peer may close regularly while it is sent much data",
    async run(bench) {
      const { client, server } = await bench.pair();
      client.socket.close();
      server.socket.write(pattern(3_000_000));
      await bench.waitFor(server, "closed");
      server.socket.write(bytes("ignored"));
      assert.deepEqual(server.events, ["accepted", "closed"]);
      assert.deepEqual(client.events, ["opened"]);
    },
  },
  {
    name: "no event follows close",
    async run(bench) {
      const { client, server } = await bench.pair();
      const marker = await bench.pair();
      client.socket.close();
      server.socket.write(bytes("late"));
      await bench.waitFor(server, "closed");
      marker.client.socket.write(bytes("marker"));
      await bench.until(() => marker.server.bytesReceived > 0);
      assert.deepEqual(client.events, ["opened"]);
      assert.deepEqual(server.events, ["accepted", "closed"]);
    },
  },
  {
    name: "a socket closed by its own received handler gets no further events",
    async run(bench) {
      const listening = await bench.listening(
        {},
        {
          onEvent({ socket }, what) {
            if (what === "received") socket.close();
          },
        },
      );
      const client = bench.connect({ port: listening.local.port });
      client.socket.write(new Uint8Array(1_000_000));
      await bench.waitFor(client, "closed");
      assert.equal(listening.accepted[0]!.chunks.length, 1);
      assert.deepEqual(listening.accepted[0]!.events, ["accepted", "received"]);
    },
  },
  {
    name: "both sides may close at the same time",
    async run(bench) {
      const { client, server } = await bench.pair();
      client.socket.close();
      server.socket.close();
      const marker = await bench.pair();
      marker.client.socket.write(bytes("marker"));
      await bench.until(() => marker.server.bytesReceived > 0);
      assert.deepEqual(client.events, ["opened"]);
      assert.deepEqual(server.events, ["accepted"]);
    },
  },
];

export const TCP_CASES: readonly TcpCase[] = [
  ...CONNECTING_CASES,
  ...BYTES_CASES,
  ...ENDING_CASES,
];
