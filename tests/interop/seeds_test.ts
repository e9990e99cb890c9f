/**
 * A rollout of real processes with `seeds`. Each pod has a subnet of its own, behind a router that forwards no multicast
 * and serves DNS.
 *
 * @module
 */
import assert from "node:assert/strict";
import { bundle } from "../runtimes/bundle.ts";
import { DnsServer } from "../support/dns_server.ts";
import { eventually } from "../support/eventually.ts";
import { needs, whereIs } from "../support/needs.ts";
import { type Host, loneHost, type RunningProcess } from "../support/netns.ts";
import { isFullRun, someOf } from "../support/sim_scenario.ts";

const program = "tests/interop/seeds_pod";

const replicas = isFullRun ? 3 : 2;

/**
 * A pod that needs over a second to meet the others rightly reports a gap. The test accepts that only if the pods were
 * stalled for this long meanwhile, as on an overloaded machine. It is less than a second, since the DNS server stalls too.
 */
const stalledMsMin = 500;

const families = [{
  name: "IPv4",
  addressOf: (subnet: number, host: number) => `10.78.${subnet}.${host}`,
  prefix: "/24",
  forwarding: "ipv4/ip_forward",
  args: [],
}, {
  name: "IPv6",
  addressOf: (subnet: number, host: number) => `fd78:${subnet}::${host}`,
  prefix: "/64 nodad",
  forwarding: "ipv6/conf/all/forwarding",
  args: ["::"],
}];

type Family = typeof families[number];

interface Pod {
  readonly id: number;
  readonly process: RunningProcess;
}

Deno.test({
  name:
    "pods on Deno, Node and Bun are replaced under traffic, without a hole, a duplicate or a warning",
  ignore: needs("ip", "dnsmasq", "node26", "bun"),
}, async (t) => {
  await using bundles = await bundle([`${program}.ts`]);
  const commands = [
    [Deno.execPath(), "run", "--quiet", "--allow-net", `${program}.ts`],
    [whereIs("node26")!, `${bundles.folder}/${program}.js`],
    [whereIs("bun")!, `${bundles.folder}/${program}.js`],
  ];
  for (const family of someOf("pods", families)) {
    await t.step(`with only ${family.name}`, () => rollOut(family, commands));
  }
});

async function rollOut(family: Family, commands: readonly string[][]) {
  const { addressOf, forwarding, args } = family;
  await using stack = new AsyncDisposableStack();
  const router = stack.use(await loneHost()), hosts: Host[] = [];
  await router.run(["sh", "-c", `echo 1 > /proc/sys/net/${forwarding}`]);
  for (let id = 0; id < 2 * replicas; id++) {
    hosts.push(stack.use(await loneHost()));
    await attach(hosts[id]!, router, id, family);
  }
  await router.ip("address", "add", addressOf(99, 1), "dev", "lo");
  const dns = stack.use(
    await DnsServer.start(router, hosts, {}, addressOf(99, 1)),
  );

  const pods: Pod[] = [], running: Pod[] = [];
  for (const [id, host] of hosts.entries()) {
    const command = [...commands[id % commands.length]!, `${id}`, ...args];
    // Warnings go to standard error.
    const process = host.spawn([
      "sh",
      "-c",
      'exec "$@" 2>&1',
      "sh",
      ...command,
    ]);
    pods.push({ id, process });
    running.push({ id, process });
    await dns.set("web.default.svc", running.map(({ id }) => addressOf(id, 7)));
    await process.waitFor(/^got /);
    await allHearEachOther(running);
    if (running.length > replicas) await stopOldest(running);
  }
  while (running.length > 0) await stopOldest(running);

  for (const to of pods) {
    const gaps = timesOf(to, "gap").flat();
    const wasStalled = gaps.length > 0 &&
      gaps.every((atMs) => stalledMsBefore(atMs, pods) >= stalledMsMin);
    const isExcused = (line: string) =>
      wasStalled && /^gap |missed events.* had met/.test(line);
    assert.deepEqual(warningsOf(to).filter((line) => !isExcused(line)), []);
    for (const from of pods) {
      const got = eventsOf(from, to);
      assert.deepEqual(got, got.map((_, index) => got[0]! + index));
    }
  }
}

async function attach(
  host: Host,
  router: Host,
  subnet: number,
  { addressOf, prefix }: Family,
) {
  const link = `pod${subnet}`, gateway = addressOf(subnet, 1);
  const steps: [Host, string][] = [
    [router, `link add ${link} up type veth peer name eth0 netns ${host.name}`],
    [router, `address add ${gateway}${prefix} dev ${link}`],
    [host, "link set eth0 up"],
    [host, `address add ${addressOf(subnet, 7)}${prefix} dev eth0`],
    [host, "route delete 224.0.0.0/4"],
    [host, `route add default via ${gateway}`],
  ];
  for (const [where, step] of steps) await where.ip(...step.split(" "));
}

function allHearEachOther(pods: readonly Pod[]) {
  return eventually(() => {
    for (const to of pods) {
      const unheard = pods.filter((from) => eventsOf(from, to).length < 5);
      assert(
        !unheard[0],
        `${to.id} lacks ${unheard[0]?.id}. ${warningsOf(to)}`,
      );
    }
    return Promise.resolve();
  });
}

/** The others must get its last event. */
async function stopOldest(running: Pod[]) {
  const { id, process } = running.shift()!;
  process.kill();
  const [, last] = (await process.waitFor(/^sent /)).split(" ");
  assert.equal((await process.status).code, 0);
  for (const other of running) {
    // `waitFor` skips the lines before its previous match, but this event may precede the last one of the previous pod.
    await eventually(() => {
      const got = eventsOf({ id, process }, other).at(-1);
      assert.equal(
        got,
        Number(last),
        `${other.id} lacks the last event of ${id}`,
      );
      return Promise.resolve();
    });
  }
}

function eventsOf(from: Pod, to: Pod): number[] {
  return to.process.lines.filter((line) => line.startsWith(`got ${from.id} `))
    .map((line) => Number(line.split(" ")[2]));
}

/** The sum of all pods' stalls from when the latest pod began to listen until `atMs`. */
function stalledMsBefore(atMs: number, pods: readonly Pod[]): number {
  const starts = pods.flatMap((pod) => timesOf(pod, "listens").flat());
  const sinceMs = Math.max(...starts.filter((startMs) => startMs <= atMs));
  let sumMs = 0;
  for (const [fromMs, toMs] of pods.flatMap((pod) => timesOf(pod, "stalled"))) {
    sumMs += Math.max(0, Math.min(toMs!, atMs) - Math.max(fromMs!, sinceMs));
  }
  return sumMs;
}

/** The times in each line that begins with `word`. */
function timesOf({ process }: Pod, word: string): number[][] {
  return process.lines.filter((line) => line.startsWith(`${word} `))
    .map((line) => line.split(" ").slice(1).map(Number));
}

function warningsOf({ process }: Pod): string[] {
  return process.lines.filter((line) =>
    !/^(got|sent|listens|stalled) /.test(line)
  );
}
