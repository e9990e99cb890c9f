import assert from "node:assert/strict";
import type { Socket } from "node:dgram";
import { DgramGroups } from "../../../src/ports/udp/dgram_groups.ts";
import { interfaceOptions } from "../../../src/protocol/interfaces.ts";
import { VirtualClock } from "../../../src/sim/clock.ts";

/** A socket on all interfaces. As on Linux, it has 20 memberships, which belong to the index of an interface. */
function onInterfaces(count: number) {
  const clock = new VirtualClock();
  const interfaces = Array.from({ length: count }, (_, index) => ({
    index,
    name: `eth${index}`,
    address: `10.0.${index}.1`,
    subnet: `10.0.${index}.1/24`,
  }));
  const indexOf = (on: string) =>
    interfaces.find(({ address }) => address === on)!.index;
  const held = new Set<number>(), failures: string[] = [];
  const socket = {
    setMulticastInterface() {},
    addMembership(_: string, on: string) {
      if (held.has(indexOf(on)) || held.size === 20) throw new Error("EINVAL");
      held.add(indexOf(on));
    },
    dropMembership(_: string, on: string) {
      if (!held.delete(indexOf(on))) throw new Error("EINVAL");
    },
  };
  const groups = new DgramGroups(
    socket as unknown as Socket,
    { groups: ["239.1.2.3"], ttl: 1, ...interfaceOptions("all") },
    { failed: ({ during }) => failures.push(during), doubted() {} },
  );
  Object.assign(groups, { clock, interfaces: () => interfaces });
  groups.memberships.join();
  return { clock, interfaces, failures };
}

Deno.test("a socket fails once the memberships of former interfaces keep it from joining", () => {
  const { clock, interfaces, failures } = onInterfaces(2);
  // Between two renewals, during which the socket has no memberships.
  clock.advance(1_000);
  for (let index = 2; index <= 20; index++) {
    assert.equal(failures.length, 0);
    interfaces[1]!.index = index;
    clock.advance(8_000);
  }
  assert.equal(failures[0], "join");
});

Deno.test("a socket with more interfaces than memberships goes on", () => {
  const { clock, failures } = onInterfaces(25);
  clock.advance(60_000);
  assert.deepEqual(failures, []);
});
