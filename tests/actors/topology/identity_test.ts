import assert from "node:assert/strict";
import {
  type IdentityInput,
  identityMachine,
  knownAs,
  probeReturnMs,
  probeStepMs,
} from "../../../actors/topology/identity.ts";
import { startTree } from "../../../src/otp/mod.ts";
import { VirtualClock } from "../../../src/sim/clock.ts";
import { after, timerFired } from "../chart.ts";
import { FakeUdp } from "../fake_udp.ts";

const probe = { type: "probe", id: "ours" } as const;
const input: IdentityInput = { basename: "rookery-1", probe };
const bound = { type: "socket.bound", address: "0.0.0.0", port: 4_000 };
const refused = {
  type: "socket.refused",
  during: "bind",
  reason: "unknown",
  message: "m",
};
interface Value {
  readonly type: string;
  readonly [key: string]: string;
}
const back = (address: string, value: Value = probe) => ({
  type: `${value.type}.received`,
  value,
  from: { address, port: 4_000 },
  atMs: 0,
});
const timedOut = Array(probeReturnMs / probeStepMs).fill(
  timerFired("probeStep", "identity.probing.listening"),
);

const table: Record<string, [object[], string, string | undefined]> = {
  "it probes if there is no configured name": [
    [],
    "probing.listening",
    undefined,
  ],
  "it is still probing once its socket is bound": [
    [bound],
    "probing.listening",
    undefined,
  ],
  "its name has the source address of its probe": [
    [bound, back("10.0.0.1")],
    "known",
    "rookery-1@10.0.0.1",
  ],
  "it ignores the probe of another node": [
    [bound, back("10.0.0.9", { type: "probe", id: "theirs" })],
    "probing.listening",
    undefined,
  ],
  "it ignores heartbeats": [
    [bound, back("10.0.0.9", { type: "heartbeat", node: "b@10.0.0.9" })],
    "probing.listening",
    undefined,
  ],
  "it doesn't use 0.0.0.0": [
    [bound, back("0.0.0.0")],
    "unaddressed",
    "rookery-1@127.0.0.1",
  ],
  "the probe of a host without a network returns from loopback": [
    [bound, back("127.0.0.1")],
    "known",
    "rookery-1@127.0.0.1",
  ],
  "it doesn't use ::": [
    [bound, back("::")],
    "unaddressed",
    "rookery-1@127.0.0.1",
  ],
  "after a refused socket, it uses loopback": [
    [refused],
    "unaddressed",
    "rookery-1@127.0.0.1",
  ],
  "after a refused probe, it uses loopback": [
    [bound, { ...refused, during: "send" }],
    "unaddressed",
    "rookery-1@127.0.0.1",
  ],
  "without an answer, it uses loopback": [
    [bound, ...timedOut],
    "unaddressed",
    "rookery-1@127.0.0.1",
  ],
  "a late answer changes nothing": [
    [bound, ...timedOut, back("10.0.0.1")],
    "unaddressed",
    "rookery-1@127.0.0.1",
  ],
};

for (const [name, [events, state, expected]] of Object.entries(table)) {
  Deno.test(`identity: ${name}`, () => {
    const step = after(identityMachine, input, events);
    assert.equal(step.state, state);
    const { context } = step;
    assert.deepEqual(
      knownAs({ value: state, context }),
      expected && { node: expected, isAddressKnown: state === "known" },
    );
  });
}

Deno.test("identity: a configured name is used without probing", () => {
  const step = after(identityMachine, { ...input, name: "a@host" });
  const { context } = step;
  assert.equal(knownAs({ value: step.state, context })?.isAddressKnown, true);
  assert.equal(step.state, "known");
  assert.equal(step.context.name, "a@host");
  assert.deepEqual(step.effects, []);
});

Deno.test("identity: it sends one probe when bound, and closes its socket when the probe returns", () => {
  const { udp, tree } = running();
  assert.equal(udp.take(), "");
  udp.grant();
  assert.equal(udp.take(), "probe");
  assert.equal(udp.disposed, 0);
  udp.deliver(probe, "10.0.0.1");
  assert.equal(udp.disposed, 1);
  assert.equal(knownAs(tree.root.getSnapshot())?.node, "rookery-1@10.0.0.1");
});

Deno.test("identity: it waits 250 ms for its probe, bound or not", () => {
  assert.equal(probeReturnMs, 250);
  for (const isBound of [true, false]) {
    const { udp, tree, clock } = running();
    if (isBound) udp.grant();
    clock.advance(probeReturnMs - 1);
    assert.equal(knownAs(tree.root.getSnapshot())?.node, undefined);
    clock.advance(1);
    assert.equal(knownAs(tree.root.getSnapshot())?.node, "rookery-1@127.0.0.1");
    assert.equal(udp.disposed, 1);
    assert.equal(clock.timersWaiting, 0);
  }
});

Deno.test("identity: it crashes without a UDP port", async () => {
  const tree = startTree(identityMachine, { input });
  await assert.rejects(tree.closed, /Provide the actor `udp`/);
});

function running() {
  const clock = new VirtualClock({ startMs: 0 });
  const udp = new FakeUdp();
  const logic = identityMachine.provide({ actors: { udp: udp.logic } });
  return { clock, udp, tree: startTree(logic, { input, clock }) };
}
