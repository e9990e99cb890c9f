import assert from "node:assert/strict";
import type {
  UdpHandlers,
  UdpOptions,
  UdpSocket,
} from "../../src/ports/world.ts";
import {
  type LinkConditions,
  type NetworkEvent,
  type Simulation,
  simulation,
} from "../../src/sim/mod.ts";
import { scenario } from "../support/sim_scenario.ts";

const PORT = 4_000;
const GROUP = "239.1.2.3";
const A = "10.0.0.1";
const B = "10.0.0.2";
const C = "10.0.0.3";

interface Listener {
  readonly socket: UdpSocket;
  readonly received: string[];
  readonly failed: string[];
}

/** A member of the group on a host. Records datagrams as `<sender> <text>`. */
function join(
  sim: Simulation,
  host: string,
  options: Partial<UdpOptions> = {},
  segment?: string,
): Listener {
  const received: string[] = [];
  const failed: string[] = [];
  const handlers: UdpHandlers = {
    bound: () => {},
    datagram: (bytes, from) =>
      received.push(`${from.address} ${new TextDecoder().decode(bytes)}`),
    failed: ({ during, code }) => failed.push(`${during} ${code}`),
  };
  const all: UdpOptions = {
    address: "0.0.0.0",
    port: PORT,
    shared: false,
    broadcast: true,
    multicast: { groups: [GROUP], ttl: 1 },
    receiveBytesMax: 1_500,
    ...options,
  };
  const socket = sim.host(host, segment).udp.open(all, handlers);
  sim.advance(0);
  return { socket, received, failed };
}

function sendText(from: Listener, text: string, address: string = GROUP): void {
  from.socket.send(new TextEncoder().encode(text), { address, port: PORT });
}

function numbers(from: number, to: number): number[] {
  return Array.from({ length: to - from }, (_, index) => from + index);
}

Deno.test("a multicast datagram reaches members on all hosts once, after the link's delay", () => {
  const sim = simulation({
    seed: 1,
    conditions: { delayMsMin: 5, delayMsMax: 5 },
  });
  const [a, b, c] = [A, B, C].map((host) => join(sim, host)) as [
    Listener,
    Listener,
    Listener,
  ];
  const bystander = join(sim, "10.0.0.4", {
    multicast: { groups: ["239.9.9.9"], ttl: 1 },
  });
  sendText(a, "hello");
  sim.advance(0);
  assert.deepEqual([a.received, b.received], [[`${A} hello`], []]);
  sim.advance(4.9);
  assert.deepEqual(b.received, []);
  sim.advance(0.1);
  assert.deepEqual(
    [a.received, b.received, c.received, bystander.received],
    [[`${A} hello`], [`${A} hello`], [`${A} hello`], []],
  );
});

Deno.test("a TTL of 1 stays on the segment, a higher one leaves it, a broadcast never does", () => {
  const sim = simulation({ seed: 1 });
  const near = join(sim, A);
  const far = join(sim, "10.9.0.1", {}, "other");
  const loud = join(sim, B, { multicast: { groups: [GROUP], ttl: 2 } });
  sendText(near, "near");
  sendText(loud, "loud");
  sendText(near, "broadcast", "255.255.255.255");
  sendText(near, "direct", "10.9.0.1");
  sim.advance(10);
  assert.deepEqual(far.received.sort(), [`${A} direct`, `${B} loud`]);
  assert(loud.received.includes(`${A} broadcast`));
});

Deno.test("a partition separates its sides in both directions, and doesn't affect traffic within a side", () => {
  const sim = simulation({ seed: 1 });
  const [a, b, c, d] = [A, B, C, "10.0.0.4"].map((host) =>
    join(sim, host)
  ) as Listener[];
  sim.network.partition([[A, B], [C]]);
  for (const listener of [a, b, c, d]) sendText(listener!, "now");
  sim.advance(10);
  const senders = (listener?: Listener) =>
    listener!.received.map((line) => line.split(" ")[0]).sort();
  assert.deepEqual(senders(a), [A, B]);
  assert.deepEqual(senders(b), [A, B]);
  assert.deepEqual(senders(c), [C]);
  assert.deepEqual(
    senders(d),
    ["10.0.0.4"],
    "hosts on no side form another one",
  );
  assert.equal(sim.network.counters.dropped.partition, 10);
  sim.network.heal();
  sendText(c!, "healed");
  sim.advance(10);
  assert(a!.received.includes(`${C} healed`));
});

Deno.test("datagrams on their way when a partition starts still arrive", () => {
  const sim = simulation({
    seed: 1,
    conditions: { delayMsMin: 5, delayMsMax: 5 },
  });
  const a = join(sim, A);
  const b = join(sim, B);
  sendText(a, "on its way");
  sim.network.partition([[A], [B]]);
  sim.advance(10);
  assert.deepEqual(b.received, [`${A} on its way`]);
});

Deno.test("one direction of a link can be worse than the others", () => {
  const sim = simulation({ seed: 1 });
  const [a, b] = [join(sim, A), join(sim, B)];
  sim.network.setLink(A, B, { lossRate: 1 });
  sendText(a, "lost", B);
  sendText(b, "received", A);
  sim.advance(10);
  sim.network.setLink(A, B, null);
  sendText(a, "again", B);
  sim.advance(10);
  assert.deepEqual(
    [a.received, b.received],
    [[`${B} received`], [`${A} again`]],
  );
});

scenario(
  "the rates of lost and duplicate datagrams are as configured",
  (seed) => {
    const sim = simulation({
      seed,
      conditions: { lossRate: 0.2, duplicateRate: 0.1 },
    });
    const [a, b] = [join(sim, A), join(sim, B)];
    for (const number of numbers(0, 10_000)) sendText(a, `${number}`, B);
    sim.advance(100);
    const { sent, delivered, duplicated, dropped } = sim.network.counters;
    assert.equal(sent, 10_000);
    // Standard deviations: 40 of 2,000 lost, 27 of 800 duplicated.
    assert(Math.abs(dropped.loss - 2_000) < 200, `lost ${dropped.loss}`);
    assert(Math.abs(duplicated - 800) < 135, `doubled ${duplicated}`);
    assert.equal(delivered, sent - dropped.loss + duplicated);
    assert.equal(b.received.length, delivered);
  },
);

scenario(
  "a link with varying delay keeps the order, unless configured otherwise",
  (seed) => {
    const received = (conditions: Partial<LinkConditions>) => {
      const sim = simulation({
        seed,
        conditions: { delayMsMin: 0, delayMsMax: 50, ...conditions },
      });
      const [a, b] = [join(sim, A), join(sim, B)];
      for (const number of numbers(0, 200)) {
        sendText(a, `${number}`, B);
        sim.advance(1);
      }
      sim.advance(200);
      return b.received.map((line) => Number(line.split(" ")[1]));
    };
    assert.deepEqual(received({}), numbers(0, 200));
    const reordered = received({ reorderRate: 0.3 });
    assert.notDeepEqual(reordered, numbers(0, 200));
    assert.deepEqual(reordered.toSorted((a, b) => a - b), numbers(0, 200));
  },
);

const ROUGH = {
  lossRate: 0.2,
  duplicateRate: 0.1,
  reorderRate: 0.2,
  delayMsMin: 1,
  delayMsMax: 30,
};

/** All events while hosts exchange datagrams, through a partition. */
function trace(
  seed: number,
  hosts: readonly string[],
  conditions: Partial<LinkConditions> = ROUGH,
): NetworkEvent[] {
  const sim = simulation({ seed, conditions });
  const events: NetworkEvent[] = [];
  sim.network.watch((event) => events.push(event));
  const listeners = hosts.map((host) => join(sim, host));
  const startSending = (listener: Listener, round: number) => {
    sendText(listener, `round ${round}`);
    sim.clock.setTimeout(
      () => startSending(listener, round + 1),
      10 + sim.random.next() * 10,
    );
  };
  for (const listener of listeners) startSending(listener, 0);
  sim.advance(300);
  sim.network.partition([[A], [B]]);
  sim.advance(300);
  sim.network.heal();
  sim.advance(300);
  return events;
}

scenario("the same seed gives the same run, event by event", (seed) => {
  const events = trace(seed, [A, B, C]);
  assert(events.length > 500);
  assert.deepEqual(trace(seed, [A, B, C]), events);
  assert.notDeepEqual(trace(seed + 1_000, [A, B, C]), events);
});

Deno.test("events on a link don't depend on other links", () => {
  const fates = (others: readonly string[]) => {
    const sim = simulation({ seed: 3, conditions: ROUGH });
    const [a, b] = [join(sim, A), join(sim, B)];
    for (const other of others) join(sim, other);
    for (const number of numbers(0, 100)) sendText(a, `${number}`);
    sim.advance(1_000);
    return b.received;
  };
  assert.deepEqual(fates([C, "10.0.0.4"]), fates([]));
});

Deno.test("a higher loss rate loses more datagrams, and doesn't affect the others", () => {
  const received = (lossRate: number) => {
    const sim = simulation({
      seed: 3,
      conditions: { ...ROUGH, duplicateRate: 0, lossRate },
    });
    const [a, b] = [join(sim, A), join(sim, B)];
    for (const number of numbers(0, 200)) sendText(a, `${number}`, B);
    sim.advance(1_000);
    return new Set(b.received);
  };
  const [few, many] = [received(0.5), received(0.1)];
  assert(few.size < many.size && few.isSubsetOf(many));
});

Deno.test("tests can make binds and joins fail", () => {
  const sim = simulation({ seed: 1 });
  const host = sim.network.host(A);
  host.refuseBinds("address_in_use");
  assert.deepEqual(join(sim, A).failed, ["bind address_in_use"]);
  host.refuseBinds(null);
  host.refuseJoins("interface_gone");
  const { socket, failed } = join(sim, A);
  assert.deepEqual(failed, ["join interface_gone"]);
  socket.close();
  host.refuseJoins(null);
  assert.deepEqual(join(sim, A).failed, []);
});

Deno.test("a broken socket reports that, receives and sends nothing, and holds its port until it is closed", () => {
  const sim = simulation({ seed: 1 });
  const [a, b] = [join(sim, A), join(sim, B)];
  assert.equal(sim.network.host(B).breakSockets(PORT), 1);
  sendText(a, "hello", B);
  sendText(b, "hello", A);
  sim.advance(10);
  assert.deepEqual(
    [a.received, b.received, b.failed],
    [[], [], ["receive unknown"]],
  );
  assert.deepEqual(join(sim, B).failed, ["bind address_in_use"]);
  b.socket.close();
  assert.deepEqual(join(sim, B).failed, []);
});

Deno.test("a socket without memberships receives only unicast datagrams until it rejoins", () => {
  const sim = simulation({ seed: 1 });
  const [a, b] = [join(sim, A), join(sim, B)];
  sim.network.host(B).deafen();
  sendText(a, "group");
  sendText(a, "unicast", B);
  sim.advance(10);
  b.socket.rejoin();
  sendText(a, "group again");
  sim.advance(10);
  assert.deepEqual(b.received, [`${A} unicast`, `${A} group again`]);
  assert.deepEqual(b.failed, []);
});

Deno.test("a host whose interface is down receives only its own datagrams", () => {
  const sim = simulation({ seed: 1 });
  const [a, b] = [join(sim, A), join(sim, B)];
  sim.network.host(B).setInterface("down");
  sendText(a, "from outside", B);
  sendText(b, "to myself", B);
  sendText(b, "to loopback", "127.0.0.1");
  sendText(b, "to the group");
  sim.advance(10);
  assert.deepEqual(b.received, [`${B} to myself`, "127.0.0.1 to loopback"]);
  assert.deepEqual(b.failed, ["send no_route"]);
  assert.equal(sim.network.counters.dropped.interface_down, 1);
});

Deno.test("a group joined on loopback stays within the host", () => {
  const sim = simulation({ seed: 1 });
  const onLoopback = {
    multicast: { groups: [GROUP], ttl: 1, interfaceAddress: "127.0.0.1" },
    shared: true,
  };
  const [one, two, outside] = [
    join(sim, A, onLoopback),
    join(sim, A, onLoopback),
    join(sim, B),
  ];
  sendText(one, "inside");
  sendText(outside, "outside");
  sim.advance(10);
  assert.deepEqual(two.received, ["127.0.0.1 inside"]);
  assert.deepEqual(outside.received, [`${B} outside`]);
});

Deno.test("undelivered datagrams are counted by reason", () => {
  const sim = simulation({ seed: 1 });
  const a = join(sim, A);
  sim.network.host(B);
  sendText(a, "hello", B);
  sendText(a, "hello", "10.0.0.99");
  sim.advance(10);
  const { sent, delivered, dropped } = sim.network.counters;
  assert.deepEqual(
    { sent, delivered, dropped },
    {
      sent: 2,
      delivered: 0,
      dropped: {
        loss: 0,
        partition: 0,
        no_host: 1,
        no_listener: 1,
        interface_down: 0,
      },
    },
  );
});

Deno.test("open sockets are listed", () => {
  const sim = simulation({ seed: 1 });
  const [a, b] = [join(sim, A), join(sim, B)];
  a.socket.close();
  assert.deepEqual(sim.network.openSockets(), [{
    host: B,
    address: "0.0.0.0",
    port: PORT,
  }]);
  b.socket.close();
  assert.deepEqual(sim.network.openSockets(), []);
  sim.advance(1_000);
  assert.equal(sim.clock.timersWaiting, 0);
});

Deno.test("each receiver has its own copy of the bytes", () => {
  const sim = simulation({ seed: 1 });
  const received: Uint8Array[] = [];
  const options = {
    address: "0.0.0.0",
    port: PORT,
    shared: true,
    broadcast: false,
    receiveBytesMax: 10,
  };
  const handlers = {
    bound() {},
    failed() {},
    datagram: (bytes: Uint8Array) => received.push(bytes),
  };
  const multicast = { groups: [GROUP], ttl: 1 };
  const socket = sim.host(A).udp.open({ ...options, multicast }, handlers);
  sim.host(A).udp.open({ ...options, multicast }, handlers);
  sim.advance(0);
  const sent = new Uint8Array([1, 2, 3]);
  socket.send(sent, { address: GROUP, port: PORT });
  sent[0] = 9;
  sim.advance(10);
  received[0]![1] = 9;
  assert.deepEqual(received.map((bytes) => [...bytes]), [[1, 9, 3], [1, 2, 3]]);
});

Deno.test("hosts decrypt each other's packets, and the seed determines the IVs", () => {
  const packet = (seed: number) =>
    simulation({ seed }).host(A).ciphers.aes256Cbc("key").encipher(
      new Uint8Array(16),
    );
  const opened = simulation({ seed: 9 }).host(B).ciphers.aes256Cbc("key")
    .decipher(packet(1));
  assert.deepEqual(new Uint8Array(opened), new Uint8Array(16));
  assert.deepEqual(packet(1), packet(1));
  assert.notDeepEqual(packet(1), packet(2));
});

Deno.test("a host's world is the same at each call, and has its own randomness", () => {
  const sim = simulation({ seed: 1 });
  assert.equal(sim.host(A), sim.host(A));
  assert.notEqual(sim.host(A).random.next(), sim.host(B).random.next());
});
