import assert from "node:assert/strict";
import { Memberships } from "../../../src/ports/udp/memberships.ts";
import { interfaceOptions } from "../../../src/protocol/interfaces.ts";
import { VirtualClock } from "../../../src/sim/clock.ts";

const bytes = new Uint8Array([1, 2, 3]);

/** A socket on a host with a VPN and a LAN. */
function joined(setting?: string, { mayList = true, startMs = 0 } = {}) {
  const clock = new VirtualClock({ startMs });
  const host = { lo: "127.0.0.1", tun0: "10.8.0.2", eth0: "192.168.1.7" };
  const interfaces = () =>
    Object.entries(host).map(([name, address]) => ({
      name,
      address,
      subnet: `${address}/24`,
    }));
  const held = new Set<string>(), left: string[] = [], doubts: string[] = [];
  const memberships = new Memberships(
    {
      clock,
      absenceMs: 40,
      interfaces: () => mayList ? interfaces() : undefined,
      isOwn: (address) => Object.values(host).includes(address),
      join: (on) => !held.has(on) && !!held.add(on),
      leave(on) {
        held.delete(on);
        left.push(`${on} at ${clock.nowMs()}`);
      },
      checked() {},
      doubted: (message) => doubts.push(message),
    },
    { groups: ["239.1.2.3"], ttl: 1, ...interfaceOptions(setting) },
  );
  memberships.join();
  const hear = (seconds: number, ...senders: string[]) => {
    for (let second = 0; second < seconds; second++) {
      for (const sender of senders) memberships.admits(bytes, sender);
      clock.advance(1_000);
    }
  };
  return { memberships, clock, host, held, left, doubts, hear };
}

Deno.test("each kind of setting chooses its interfaces, with and without the permission to list them", () => {
  const cases: [string | undefined, string, string][] = [
    [undefined, "0.0.0.0", "0.0.0.0"],
    ["all", "192.168.1.7,10.8.0.2", "0.0.0.0"],
    ["eth0", "192.168.1.7", ""],
    ["eth1", "", ""],
    ["10.8.0.2", "10.8.0.2", "10.8.0.2"],
    ["192.168.3.9/22", "192.168.1.7", "192.168.1.7"],
    ["192.168.0.0/16", "192.168.1.7", ""],
    ["192.168.2.0/24", "", ""],
  ];
  for (const [setting, ...expected] of cases) {
    const chosen = [true, false].map((mayList) =>
      joined(setting, { mayList }).memberships.joined.join()
    );
    assert.deepEqual(chosen, expected, setting);
  }
});

Deno.test("a socket follows a new address within 2 s", () => {
  for (const mayList of [true, false]) {
    const { host, held, hear } = joined("192.168.1.0/24", { mayList });
    host.eth0 = "192.168.1.200";
    hear(2);
    assert.deepEqual([...held], ["192.168.1.200"]);
  }
});

Deno.test("lone sockets are out of their groups at the same time, whenever they have started", () => {
  for (const startMs of [0, 700, 2_300]) {
    const { memberships, clock, held } = joined("eth0", { startMs });
    clock.advance(12_020 - startMs);
    memberships.join();
    assert.deepEqual([held.size, memberships.isAbsent], [0, true]);
    clock.advance(20);
    assert.deepEqual([held.size, memberships.isAbsent], [1, false]);
    clock.advance(3_980);
    memberships.stop();
    assert.deepEqual([held.size, clock.timersWaiting], [1, 0]);
  }
});

Deno.test("a socket leaves only where it hears no other host", () => {
  const cases: [string | undefined, string[], string[]][] = [
    [undefined, ["192.168.1.7"], ["0.0.0.0 at 8000"]],
    [undefined, ["192.168.1.8"], []],
    [undefined, ["127.0.0.1"], []],
    ["127.0.0.1", [], []],
    ["all", ["10.8.0.2", "192.168.1.8"], ["10.8.0.2 at 8000"]],
    ["all", ["172.20.0.1"], []],
  ];
  for (const [setting, senders, expected] of cases) {
    const { left, hear } = joined(setting);
    hear(9, ...senders);
    assert.deepEqual(left, expected, `${setting} ${senders}`);
  }
  const { left, hear } = joined("eth0");
  hear(10, "192.168.1.8");
  hear(9);
  assert.deepEqual(left, ["192.168.1.7 at 16000"]);
});

Deno.test("only a lone socket that receives next to nothing renews less often", () => {
  const renewalsOf = (setting?: string, ...senders: string[]) => {
    const { left, hear } = joined(setting);
    hear(65, ...senders);
    left.length = 0;
    hear(64, ...senders);
    return left.length;
  };
  assert.equal(renewalsOf(), 2);
  assert.equal(renewalsOf(undefined, "192.168.1.7"), 16);
  assert.equal(renewalsOf("eth0"), 16);
});

Deno.test("a datagram that this host sends on two interfaces arrives once", () => {
  const { memberships } = joined("all");
  const senders = ["192.168.1.7", "10.8.0.2", "192.168.1.7", "192.168.1.8"];
  assert.deepEqual(senders.map((from) => memberships.admits(bytes, from)), [
    true,
    false,
    true,
    true,
  ]);
});

Deno.test("the system's choice is doubted once, and only if it avoids a LAN", () => {
  const doubtsOf = (own: string, setting?: string, mayList = true) => {
    const { doubts, hear } = joined(setting, { mayList });
    hear(60, own);
    return doubts.join("\n");
  };
  assert.match(doubtsOf("10.8.0.2"), /^.*on tun0.*eth0 192\.168\.1\.7\/24.*$/);
  assert.match(doubtsOf("10.8.0.2", "all", false), /--allow-sys/);
  assert.equal(doubtsOf("192.168.1.7"), "");
  assert.equal(doubtsOf("10.8.0.2", "tun0"), "");
  assert.equal(doubtsOf("10.8.0.2", undefined, false), "");
});

Deno.test("the choice is also doubted between two heartbeats that are 5 s apart", () => {
  for (let first = 0; first < 5; first += 0.5) {
    const { clock, doubts, hear } = joined();
    clock.advance(first * 1_000);
    for (let beat = 0; beat < 12; beat++) {
      hear(1, "10.8.0.2");
      hear(4);
    }
    assert.equal(doubts.length, 1, `first heartbeat after ${first} s`);
  }
});
