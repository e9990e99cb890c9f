/**
 * Overlays in real processes that exit, share ports, or run behind NAT and tunnels.
 *
 * @module
 */
import assert from "node:assert/strict";
// Loads the script's dependencies, because the hosts have no network access.
import "../../mod.ts";
import { bundled } from "../support/bundled.ts";
import { needs } from "../support/needs.ts";
import { type Host, type RunningProcess, segment } from "../support/netns.ts";
import { takingTurns } from "../support/soak.ts";
import type { Command, Script } from "./overlay_script.ts";

const ignore = needs("ip", "nft");
const file = bundled("tests/interop/overlay_script.ts");
const shared = {
  port: 6666,
  symmetric_key: "32 random characters, not a word",
};
const multicast = { ...shared, multicast: { ip: "239.255.1.1" } };
const unicast = (ip: string, seed = "10.77.0.1") => ({
  ...shared,
  ip,
  racks: { default: [seed] },
});
const clientOf = (port: number) => ({
  ...shared,
  port,
  member_name: "script",
  secret: "its own",
  answer_within: 60,
});
const large = "x".repeat(8_000);

const commandOf = (
  script: Script,
) => [
  Deno.execPath(),
  "run",
  "--allow-net",
  "--no-check",
  file,
  JSON.stringify(script),
];
const start = (host: Host, script: Script) =>
  host.spawn(commandOf(script), { input: true });
const publish = (by: RunningProcess, command: Command) =>
  by.writeLine(JSON.stringify(command));
const knows = (member: RunningProcess, type = "") =>
  member.waitFor(new RegExp(`^knows .*${type}`));
const gets = (member: RunningProcess, text: string) =>
  member.waitFor((line) => line === `got ${text}`);
const nft = (host: Host, hook: string, rule: string) =>
  host.run([
    "nft",
    `table inet test { chain only { type ${hook}; ${rule}; }; }`,
  ]);

async function exchange(by: RunningProcess, to: RunningProcess, type: string) {
  await knows(by, type);
  await publish(by, { type, text: large });
  await gets(to, large);
}

/** The gate has the first test, and one of these further paths. */
const inTurn = takingTurns("interop overlay paths", 5);

Deno.test(
  "an event that is published just before an exit arrives",
  { ignore },
  async () => {
    await using lan = await segment(2);
    const desk = start(lan.host(0), { node: multicast, types: ["done"] });
    await knows(desk);
    for (const exit of ["after", "deno", "before"] as const) {
      const first = { type: "done", text: exit, exit };
      await lan.host(0).run(commandOf({ client: clientOf(6667), first }));
      await gets(desk, exit);
    }
    for (const exit of ["after", "throw"] as const) {
      const job = start(lan.host(1), { node: multicast });
      await knows(job, "done");
      await publish(job, { type: "done", text: `${exit} ${large}`, exit });
      await gets(desk, `${exit} ${large}`);
      await job.status;
    }
  },
);

Deno.test(
  inTurn({
    name:
      "an event ends only one run of a node, although a firewall blocks unicast",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    await nft(
      lan.host(0),
      "filter hook input priority 0",
      "ip daddr 10.77.0.1 drop",
    );
    const desk = start(lan.host(0), { node: multicast });
    const kiosk = start(lan.host(1), { node: multicast, types: ["order"] });
    await knows(desk, "order");
    await publish(desk, { type: "order", text: "exit" });
    await kiosk.status;
    const next = start(lan.host(1), { node: multicast, types: ["order"] });
    await publish(desk, { type: "order", text: "stay" });
    assert.equal(await next.waitFor(/^got/), "got stay");
  },
);

Deno.test(
  inTurn({
    name:
      "an event for one address arrives, until a unicast overlay needs that port",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    const a = start(lan.host(0), { node: multicast, types: ["to_a"] });
    const b = start(lan.host(1), { node: multicast, types: ["to_b"] });
    await exchange(a, b, "to_b");
    const to = { address: "10.77.0.1", port: 6666 };
    await publish(b, { type: "to_a", text: "only you", to });
    await gets(a, "only you");

    await knows(start(lan.host(0), { node: unicast("10.77.0.1") }));
    await exchange(a, b, "to_b");
    await exchange(b, a, "to_a");
  },
);

Deno.test(
  inTurn({
    name:
      "a unicast overlay gives up its port on loopback, unless a client uses it",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    for (const host of lan.hosts) {
      const node = { ...unicast(host.address, host.address), port: 6667 };
      await knows(start(host, { node }));
    }
    await knows(start(lan.host(1), { client: clientOf(6667) }));
    const first = { type: "none", text: "", exit: "after" } as const;
    const command = commandOf({ node: multicast, first });
    await lan.host(0).run(command);
    await assert.rejects(lan.host(1).run(command), /6667 is already in use/);
  },
);

Deno.test(
  inTurn({
    name: "two nodes without names join from behind a masquerading router",
    ignore,
  }),
  async () => {
    await using lan = await segment(4);
    const router = lan.host(1);
    await router.ip("address", "add", "10.78.0.1/24", "dev", "eth0");
    await router.run(["sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward"]);
    await nft(
      router,
      "nat hook postrouting priority 100",
      "ip saddr 10.78.0.0/24 masquerade fully-random",
    );
    const seed = start(lan.host(0), {
      node: unicast("10.77.0.1"),
      types: ["reading"],
    });
    const boxes = await Promise.all([2, 3].map(async (n) => {
      const host = lan.host(n), ip = `10.78.0.${n}`;
      await host.ip("address", "flush", "dev", "eth0");
      await host.ip("address", "add", `${ip}/24`, "dev", "eth0");
      await host.ip("route", "add", "default", "via", "10.78.0.1");
      const box = start(host, { node: unicast(ip), types: [`order_${n}`] });
      await knows(box, "reading");
      return { box, type: `order_${n}` };
    }));
    for (const { box, type } of boxes) {
      await exchange(box, seed, "reading");
      await exchange(seed, box, type);
    }
  },
);

Deno.test(
  inTurn({
    name:
      "a large event crosses an IPv6 link with an MTU of 1,280 that drops fragments, even at an exit",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    const [a, b] = await Promise.all(lan.hosts.map(async (host, n) => {
      await host.ip("link", "set", "eth0", "mtu", "1280");
      await nft(
        host,
        "filter hook prerouting priority -450",
        "exthdr frag exists drop",
      );
      return start(host, {
        node: unicast(host.address6, "fd77::1"),
        types: [`to_${n}`],
      });
    }));
    await exchange(a!, b!, "to_1");
    await publish(a!, { type: "to_1", text: `last ${large}`, exit: "deno" });
    await gets(b!, `last ${large}`);
  },
);
