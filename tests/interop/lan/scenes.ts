/**
 * The scenes of the LAN trial. Those whose names begin with `guard` check that a node opens no network unasked.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "../../../src/sim/mod.ts";
import { seedsOf } from "../../support/sim_scenario.ts";
import type { BoxOptions } from "./box_program.ts";
import { Box, type Lan, sh, until } from "./lan.ts";

type Scene = (lan: Lan) => Promise<unknown>;
type Step = (box: Box) => Promise<unknown>;

const lease: Step = (box) => box.lease();
const noRouter: Step = (box) => box.lease({ router: false });
const renumber: Step = (box) => box.lease({ host: box.id + 50 });
const vpn: Step = (box) => box.vpn();
const docker: Step = (box) => box.docker();
const unplug: Step = (box) => box.ip("link del eth0");
const plug: Step = (box) => box.plug();
const netOnly = { netOnly: true };
const bySubnet = { on: "10.9.0.0/24", netOnly: true };

export const scenes: Record<string, Scene> = {
  ...Object.fromEntries(
    seedsOf("any LAN", { count: 4 }).map((
      seed,
    ) => [`random_${seed}`, randomChanges(seed)]),
  ),
  long_outage: survives(
    [(box) => box.release(), () => sleep(40_000), lease],
    netOnly,
  ),
  async firewall_opens(lan) {
    await starts(
      [lease, (box) => box.drop("ip protocol tcp")],
      netOnly,
      /firewall/,
    )(lan);
    await sleep(55_000);
    await lan.each((box) => box.drop());
    await lan.together();
  },
  async snooping_switch(lan) {
    await lan.running(netOnly, { isSnooping: true });
    await sleep(14_000);
    await lan.each((box) => box.outage(6_000));
    await lan.together();
  },
  async snooping_switch_two_processes(lan) {
    const [first] = await lan.running(netOnly, { isSnooping: true });
    const second = new Box(lan, 3, first.space);
    lan.boxes.push(second);
    await second.start(netOnly);
    await sleep(14_000);
    await lan.together();
  },
  async snooping_switch_ipv6(lan) {
    await lan.running(
      { on: "eth0", group: "ff12::8484" },
      { isSnooping: true },
    );
    await sleep(14_000);
    await lan.together();
  },
  async redial_without_heartbeats(lan) {
    await lan.running(netOnly);
    await lan.each((box) => box.sees("peer_alive"));
    await lan.each((box) => box.drop("ip protocol udp"));
    await lan.each((box) => box.release());
    await sleep(10_000);
    await lan.each(lease);
    await lan.together({ overlay: false });
  },
  after_heavy_loss: survives([
    (box) => box.outage(15_000, "numgen random mod 100 lt 20"),
  ], netOnly),
  async plain_lan_prints_nothing(lan) {
    await lan.running(netOnly);
    await staysCalm(lan);
  },
  async lone_node_prints_nothing(lan) {
    const [box] = await lan.build(1);
    await box.lease();
    await box.start(netOnly);
    await staysCalm(lan);
  },
  async two_shared_lans_print_nothing(lan) {
    const [a, b] = await lan.build(2);
    await shareSecondLan(a, b);
    await lan.each(lease);
    await lan.start({ on: "all" });
    await lan.together();
    await staysCalm(lan);
    await lan.each(unplug);
    await lan.together();
  },
  // Linux keeps the memberships of former interfaces, and allows a socket 20. A lower limit saves time.
  async replugged_often(lan) {
    const [box, second, late] = await lan.build(3);
    await shareSecondLan(box, second);
    await sh(`ip netns exec ${box.space} sh -c \
      'echo 4 > /proc/sys/net/ipv4/igmp_max_memberships'`);
    await Promise.all([box, late].map(lease));
    await Promise.all([box, second].map((each) => each.start({ on: "all" })));
    for (let n = 0; n < 6; n++) {
      for (const step of [unplug, plug, lease]) await step(box);
      await sleep(2_500);
    }
    box.seen.delete("peer_alive");
    await late.start({ on: "all" });
    await box.sees("peer_alive");
  },
  no_router: starts([noRouter], { on: "all" }),
  no_router_beside_docker: starts([noRouter, docker], { on: "all" }),
  no_router_subnet_net_only: starts([noRouter], bySubnet),
  no_router_net_only_says_why: starts([noRouter], netOnly, /multicast_if/),
  no_router_two_lans_says_why: starts(
    [noRouter, (box) => box.deadEnd("eth1", "10.7.0.1/24")],
    {},
    /eth0/,
    /eth1/,
  ),
  router_vanishes: survives([(box) => box.ip("route del default")], {
    on: "eth0",
  }),
  // eth0 is created last, so that it isn't the first interface.
  vpn_all: starts([unplug, vpn, plug, lease], { on: "all" }),
  vpn_all_ipv6: starts([unplug, vpn, plug, lease], {
    on: "all",
    group: "ff12::8484",
  }),
  vpn_says_why: starts(
    [lease, vpn],
    {},
    /eth0.*multicast_if/,
    /overlay bus.*eth0/,
  ),
  vpn_all_net_only_says_why: starts(
    [lease, vpn],
    { on: "all", netOnly: true },
    /--allow-sys/,
  ),
  vpn_ends: startsApart(
    [lease, vpn],
    netOnly,
    (box) => box.ip("link del tun0"),
  ),
  docker_route_by_name: starts([lease, (box) => box.docker("224.0.0.0/4")], {
    on: "eth0",
  }),
  by_name_net_only_says_why: starts(
    [lease],
    { on: "eth0", netOnly: true },
    /--allow-sys/,
  ),
  boot_before_dhcp: startsApart([], bySubnet, lease),
  boot_before_dhcp_one_image: startsApart(
    [docker],
    { on: "all", name: "shop" },
    lease,
  ),
  new_addresses: survives([renumber], netOnly),
  new_addresses_subnet_net_only: survives([renumber], bySubnet),
  async new_addresses_tls_server_name(lan) {
    const tls = { ...await certificates(), server_name: "shop.test" };
    await survives([renumber], { distribution: { tls } })(lan);
  },
  new_subnet_by_name: survives([(box) => box.lease({ net: 1 })], {
    on: "eth0",
  }),
  swapped_addresses: survives([(box) => box.lease({ host: 3 - box.id })], {
    name: "shop",
    netOnly: true,
  }),
  cloned_name_says_why: starts([lease], {
    name: "shop@localhost",
    netOnly: true,
  }, /shop@localhost/),
  async orderly_leave(lan) {
    const [a, b] = await prepare(lan, [lease]);
    await lan.start({ distribution: null, netOnly: true });
    await a.sees("peer_alive");
    b.tell("stop");
    // Without a goodbye, it takes at least 10 s.
    assert(await until(() => a.saw("peer_silent"), 8_000));
  },
  async guard_heartbeat_moves_no_connection(lan) {
    const [a, b, other] = await lan.build(3);
    await lan.each(lease);
    await lan.each((box) => box.start({ isBystander: box === other }));
    await lan.together({ boxes: [a, b] });
    for (const { name } of [a, b]) other.tell(name);
    await other.sees("datagram 10.9.0.1");
    await sleep(6_000);
    assert(!other.saw("dialled") && !a.saw("node_down"));
    await b.outage(6_000);
    await lan.together({ boxes: [a, b] });
  },
  guard_given_host: staysWithName({ name: "till@10.9.0.1" }),
  guard_allowed_hosts: staysWithName({
    distribution: { allow: { hosts: ["10.9.0.77"] } },
  }),
  async guard_tls_address(lan) {
    await staysWithName({ distribution: { tls: await certificates() } })(lan);
  },
  guard_loopback_setting: staysOff([], { on: "127.0.0.1" }, "closed"),
  guard_loopback_route: staysOff(
    [(box) => box.ip("route add 224.0.0.0/4 dev lo src 127.0.0.1")],
    {},
    "closed",
  ),
  guard_missing_address: staysOff([], { on: "10.7.0.1" }, "closed"),
  guard_other_subnet: staysOff(
    [],
    { on: "10.7.0.0/24", name: "shop" },
    "closed",
  ),
  guard_vpn_route: staysOff([vpn], {}, "open"),
  guard_no_fallback_from_vpn: staysOff(
    [noRouter, vpn],
    {},
    "open",
    (box) => box.ip("link del tun0"),
  ),
};

async function prepare(lan: Lan, steps: Step[]) {
  const boxes = await lan.build(2);
  for (const step of steps) await lan.each(step);
  return boxes;
}

async function shareSecondLan(a: Box, b: Box) {
  await a.ip(`link add eth1 type veth peer name eth1 netns ${b.space}`);
  for (const box of [a, b]) {
    await box.ip(`addr add 10.7.0.${box.id}/24 dev eth1`, "link set eth1 up");
  }
}

/** Prepares two boxes, starts them, and expects them together, or the warnings. */
function starts(
  steps: Step[],
  options: BoxOptions,
  ...warnings: RegExp[]
): Scene {
  return async (lan) => {
    await prepare(lan, steps);
    await lan.start(options);
    await (warnings.length > 0 ? lan.says(...warnings) : lan.together());
  };
}

function startsApart(steps: Step[], options: BoxOptions, change: Step): Scene {
  return async (lan) => {
    await prepare(lan, steps);
    await lan.start(options);
    await sleep(8_000);
    await lan.each(change);
    await lan.together();
  };
}

function survives(changes: Step[], options: BoxOptions): Scene {
  return async (lan) => {
    await lan.running(options);
    for (const change of changes) await lan.each(change);
    await lan.together();
  };
}

async function staysCalm({ boxes }: Lan) {
  await sleep(16_000);
  assert(boxes.every((box) => !box.printed && !box.saw("node_down")));
}

/** A box must not send to the groups on the LAN, before or after `change`. */
function staysOff(
  steps: Step[],
  options: BoxOptions,
  epmd: "open" | "closed",
  change = lease,
): Scene {
  return async (lan) => {
    const [box, other] = await lan.build(2);
    for (const step of steps) await step(box);
    await other.lease();
    await Promise.all([box.start(options), other.start({ isBystander: true })]);
    await change(box);
    await sleep(11_000);
    other.tell("10.9.0.1");
    await until(() => other.seen.size > 0);
    assert.deepEqual([...other.seen.keys()], [epmd]);
  };
}

/** A box receives a name from another address than the one in it, and must not dial there. */
function staysWithName(options: BoxOptions): Scene {
  return async (lan) => {
    const [box, other] = await prepare(lan, [lease]);
    await Promise.all([box.start(options), other.start({ isBystander: true })]);
    other.tell("shop@10.9.0.77");
    await box.sees("peer_alive");
    await sleep(10_000);
    assert(!other.saw("dialled"));
  };
}

/** Three boxes, and two rounds of four changes. Even seeds choose all interfaces, and also get VPNs. */
function randomChanges(seed: number): Scene {
  return async (lan) => {
    const random = new SeededRandom(seed), isAll = seed % 2 === 0;
    const below = (limit: number) => Math.floor(random.next() * limit);
    const offline = new Set<Box>(), vpns = new Set<Box>();
    let net = 0, host = 10;
    const renew: Step = (box) => {
      offline.delete(box);
      return box.lease({ host: host++, net, router: below(3) > 0 });
    };
    const toggleVpn: Step = (box) => {
      if (vpns.delete(box)) return box.ip("link del tun0");
      vpns.add(box);
      return box.vpn();
    };
    const changes = Object.entries<Step>({
      renew,
      release(box) {
        offline.add(box);
        return box.release();
      },
      async replug(box) {
        for (const step of [unplug, plug, renew]) await step(box);
      },
      subnet() {
        net++;
        return lan.each(renew);
      },
      outage: (box) => box.outage(5_000),
      ...isAll && { toggleVpn },
    });
    await lan.build(3);
    await lan.each((box) => below(3) > 0 ? renew(box) : offline.add(box));
    await lan.start(isAll ? { on: "all", name: "shop" } : { on: "eth0" });
    for (let round = 0; round < 2; round++) {
      for (let n = 0; n < 4; n++) {
        await sleep(below(3_000));
        const [name, change] = changes[below(changes.length)]!;
        const box = lan.boxes[below(3)]!;
        lan.notes.push(`${name} ${box.id}`);
        await change(box);
      }
      for (const box of [...offline]) await renew(box);
      await lan.together();
    }
  };
}

/** TLS settings with a certificate for shop.test. */
async function certificates() {
  const request =
    "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1";
  const texts = await sh(`
    folder=$(mktemp -d); cd "$folder"
    ${request} -subj /CN=ca -keyout ca.key -out ca
    ${request} -subj /CN=shop -CA ca -CAkey ca.key -keyout key -out cert \
      -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:shop.test
    cat ca cert key; rm -r "$folder"`);
  const [ca, cert, key] = texts.split(/(?=-----BEGIN)/);
  return { ca, cert, key, verify: "peer" };
}
