/**
 * Runs the conformance suite on the simulated network, on the real loopback interface, and on real interfaces in
 * network namespaces.
 */

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { udpNetwork } from "../../../src/ports/udp/network.ts";
import { simulation } from "../../../src/sim/mod.ts";
import { needs } from "../../support/needs.ts";
import {
  type Host,
  loneHost,
  RunningProcess,
  segment,
  type SegmentHost,
} from "../../support/netns.ts";
import { needsLinux } from "../../support/system.ts";
import { Bench } from "./recording.ts";
import { type ConformanceCase, type SuiteName, SUITES } from "./conformance.ts";

const MAIN = fileURLToPath(new URL("conformance_main.ts", import.meta.url));

for (const { name, run } of [...SUITES.unicast, ...SUITES.multicast]) {
  Deno.test(`simulated: ${name}`, () => runSimulated(run, "10.77.0.1"));
}
for (const { name, run } of SUITES.ipv6) {
  Deno.test(`simulated: ${name}`, () => runSimulated(run, "fd77::1"));
}
for (const { name, run } of SUITES.unicast) {
  // Other systems choose another of the sockets that share a port, and Windows drops what Linux truncates.
  const ignore = /the last one bound|is truncated/.test(name) && needsLinux();
  Deno.test({ name: `real loopback: ${name}`, ignore }, async () => {
    using bench = new Bench({ udp: udpNetwork, address: "127.0.0.1" });
    await run(bench);
  });
}

Deno.test("real loopback: a datagram far above the limit fails nothing", async () => {
  using bench = new Bench({ udp: udpNetwork, address: "127.0.0.1" });
  const probe = await bench.bind({ receiveBytesMax: 5 });
  for (const text of ["first", "x".repeat(1_000), "last"]) {
    probe.socket.send(new TextEncoder().encode(text), probe.local);
  }
  await bench.until(probe, "datagram last");
  assert.deepEqual(
    probe.events.filter((event) => event.startsWith("failed")),
    [],
  );
});

Deno.test({
  name: "real interface: unicast, groups, broadcast",
  ignore: needs("ip"),
}, async (t) => {
  await using lan = await segment(1);
  const host = lan.host(0);
  await runInNamespace(t, host, "unicast", host.address);
  await runInNamespace(t, host, "multicast", host.address);
});

Deno.test({ name: "real interface: IPv6", ignore: needs("ip") }, async (t) => {
  await using lan = await segment(1);
  const host = lan.host(0);
  await runInNamespace(t, host, "ipv6", host.address6);
});

Deno.test({
  name: "real loopback on a host without other interfaces: groups",
  ignore: needs("ip"),
}, async (t) => {
  await using host = await loneHost();
  await runInNamespace(t, host, "loopback", host.address);
});

async function runSimulated(
  run: ConformanceCase["run"],
  address: string,
): Promise<void> {
  const { network, clock } = simulation({ seed: 1 });
  const host = network.host(address);
  {
    using bench = new Bench({
      udp: host,
      address,
      setInterface: (state) => Promise.resolve(host.setInterface(state)),
      runUntil: (holds) => clock.runUntil(holds, 1_000),
    });
    await run(bench);
  }
  assert.deepEqual(network.openSockets(), []);
}

Deno.test("real loopback, not permitted", async (t) => {
  await using program = new RunningProcess(
    mainCommand("--allow-net=192.0.2.1", "forbidden", "127.0.0.1"),
  );
  await follow(t, program, () => Promise.resolve());
});

/** Runs the cases in a separate process in the namespace, with the permissions of a node. */
async function runInNamespace(
  t: Deno.TestContext,
  host: Host,
  suite: SuiteName,
  address: string,
): Promise<void> {
  await using program = host.spawn(mainCommand("--allow-net", suite, address));
  let state = "up";
  await follow(t, program, async (wanted) => {
    await setInterface(host as SegmentHost, state, wanted);
    state = wanted;
  });
}

function mainCommand(
  permission: string,
  suite: SuiteName,
  address: string,
): string[] {
  return [
    Deno.execPath(),
    "run",
    "--no-prompt",
    permission,
    MAIN,
    suite,
    address,
  ];
}

/** Reports each case as a step, and changes the interface when a case asks for it. */
async function follow(
  t: Deno.TestContext,
  program: RunningProcess,
  changeInterface: (wanted: string) => Promise<void>,
): Promise<void> {
  for (;;) {
    const line = await program.waitFor(/^(case|interface|done)/, 30_000);
    if (line === "done") return;
    const content = line.slice(line.indexOf(" ") + 1);
    if (line.startsWith("interface")) {
      await changeInterface(content);
      program.kill("SIGUSR1");
      continue;
    }
    const { name, error } = JSON.parse(content) as {
      name: string;
      error?: string;
    };
    await t.step(name, () => assert.equal(error, undefined));
  }
}

async function setInterface(
  host: SegmentHost,
  before: string,
  wanted: string,
): Promise<void> {
  if (wanted === "down") await host.interfaceDown();
  else if (wanted === "deleted") await host.deleteInterface();
  else if (before === "deleted") await host.createInterface();
  else await host.interfaceUp();
}
