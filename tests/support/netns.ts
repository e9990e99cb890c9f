/**
 * Creates and removes network namespaces for tests: real hosts on a real segment, without access to other networks.
 *
 * - `segment(n)`: `n` hosts with `eth0`, 10.77.0.1 to 10.77.0.n (and fd77::1 to fd77::n), joined by a bridge in a
 *   namespace of its own. Multicast and broadcast use `eth0`.
 * - `loneHost()`: one host with only loopback, which multicast uses.
 *
 * A host runs programs (`run` waits for the end, `spawn` follows the output), and can take its interface down, delete
 * it and restore it. Everything is disposable: leaving the block kills the programs in the namespaces and removes them,
 * even after a failure.
 *
 * ```ts ignore
 * Deno.test({ name: "two hosts reach each other", ignore: needs("ip") }, async () => {
 *   await using lan = await segment(2);
 *   const [a, b] = lan.hosts;
 *   await using listener = b.erlang.spawn(["deno", "run", "--allow-net", "listener.ts"]);
 *   await listener.waitFor(/^ready/);
 *   await a.run(["ping", "-c", "1", b.address]);
 * });
 * ```
 *
 * Needs `ip` (iproute2) and root. A test runner killed by SIGKILL leaves namespaces behind, whose names start with
 * `rookery-` and its process id (`ip netns list`, `ip netns delete`).
 *
 * @module
 */

import assert from "node:assert/strict";
import { eventually } from "./eventually.ts";
import { RunningProcess, type SpawnOptions } from "./netns_process.ts";

export { RunningProcess, type SpawnOptions } from "./netns_process.ts";

/** The limit of the last byte of an address. */
const HOSTS_MAX = 250;

/** The bridge has an address only so that hosts can check their links. */
const BRIDGE_ADDRESS = "10.77.0.251";

/** A network namespace. */
export class Host implements AsyncDisposable {
  /** Name for `ip netns`. */
  readonly name: string;
  /** IPv4 address. */
  readonly address: string;
  readonly #started: RunningProcess[] = [];

  /** Use `segment` or `loneHost`. */
  constructor(name: string, address: string) {
    this.name = name;
    this.address = address;
  }

  /** Runs a program until it ends and returns its output. Throws if it fails. */
  run(command: readonly string[], options: SpawnOptions = {}): Promise<string> {
    return output(["ip", "netns", "exec", this.name, ...command], options);
  }

  /** Starts a program and follows its output. It is killed with the host at the latest. */
  spawn(
    command: readonly string[],
    options: SpawnOptions = {},
  ): RunningProcess {
    const started = new RunningProcess([
      "ip",
      "netns",
      "exec",
      this.name,
      ...command,
    ], options);
    this.#started.push(started);
    return started;
  }

  /** Runs `ip` with these arguments in the namespace, such as `host.ip("route", "del", "default")`. */
  ip(...args: string[]): Promise<string> {
    return output(["ip", "-n", this.name, ...args]);
  }

  /** Kills the programs started here and removes the namespace. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(
      this.#started.map((started) => started[Symbol.asyncDispose]()),
    );
    await this.#killDaemons();
    await output(["ip", "netns", "delete", this.name]);
  }

  /** Processes in this namespace descend from those that the test started, such as `epmd -daemon`. */
  async #killDaemons(): Promise<void> {
    const pids = await output(["ip", "netns", "pids", this.name]);
    for (
      const pid of pids.split("\n").filter((line) => line !== "").map(Number)
    ) {
      try {
        Deno.kill(pid, "SIGKILL");
      } catch (error) {
        if (!(error instanceof Deno.errors.NotFound)) throw error;
      }
    }
  }
}

/** A host on a segment, with the interface `eth0`. */
export class SegmentHost extends Host {
  /** IPv6 address. */
  readonly address6: string;
  readonly #bridge: string;
  readonly #number: number;

  /** Use `segment`. */
  constructor(name: string, number: number, bridge: string) {
    super(name, `10.77.0.${number}`);
    this.address6 = `fd77::${number.toString(16)}`;
    this.#bridge = bridge;
    this.#number = number;
  }

  /** Takes `eth0` down. It keeps its addresses, but loses its routes. */
  async interfaceDown(): Promise<void> {
    await this.ip("link", "set", "eth0", "down");
  }

  /** Brings `eth0` up with its routes, and waits until a packet has crossed its link in each direction. */
  async interfaceUp(): Promise<void> {
    await this.ip("link", "set", "eth0", "up");
    await this.ip(
      "route",
      "replace",
      "224.0.0.0/4",
      "dev",
      "eth0",
      "src",
      this.address,
    );
    await this.ip(
      "-6",
      "address",
      "replace",
      `${this.address6}/64`,
      "dev",
      "eth0",
      "nodad",
    );
    // The kernel activates both ends of the link up to a second later, and drops packets until then.
    const neighbour = [BRIDGE_ADDRESS, "dev", "eth0"];
    await eventually(async () => {
      assert.match(await this.ip("link", "show", "eth0"), /state UP/);
      // `use` sends an ARP request, and the bridge's reply makes the entry reachable.
      await this.ip("neighbour", "replace", ...neighbour, "use");
      assert.match(
        await this.ip("neighbour", "show", ...neighbour),
        /REACHABLE/,
      );
    });
  }

  /** Limits both directions of its link, with a queue of 50 ms, or ends the limit. Needs `tc`. */
  async limit(megabits: number | undefined): Promise<void> {
    const ends = [[this.name, "eth0"], [this.#bridge, `port${this.#number}`]];
    for (const [namespace, device] of ends) {
      const change = megabits
        ? `replace dev ${device} root tbf rate ${megabits}mbit burst 16kb latency 50ms`
        : `del dev ${device} root`;
      await output(`tc -n ${namespace} qdisc ${change}`.split(" "));
    }
  }

  /** Deletes `eth0`, as happens when a tunnel ends or a container moves. */
  async deleteInterface(): Promise<void> {
    await this.ip("link", "delete", "eth0");
  }

  /** Creates `eth0` again with the same addresses, and brings it up. */
  async createInterface(): Promise<void> {
    const port = `port${this.#number}`;
    await output(
      ["ip", "-n", this.#bridge, "link", "add", port, "type", "veth"].concat(
        ["peer", "name", "eth0", "netns", this.name],
      ),
    );
    await output([
      "ip",
      "-n",
      this.#bridge,
      "link",
      "set",
      port,
      "master",
      "bridge",
      "up",
    ]);
    await this.ip(
      "address",
      "add",
      `${this.address}/24`,
      "brd",
      "+",
      "dev",
      "eth0",
    );
    await this.interfaceUp();
  }
}

export interface Segment extends AsyncDisposable {
  /** The hosts in order, starting with 10.77.0.1. */
  readonly hosts: readonly SegmentHost[];
  /** The host with this index. Throws if there is none. */
  host(index: number): SegmentHost;
}

/** Creates `count` hosts on one segment. */
export async function segment(count: number): Promise<Segment> {
  if (count < 1 || count > HOSTS_MAX) {
    throw new RangeError(`Cannot make ${count} hosts`);
  }
  await using made = new AsyncDisposableStack();
  const bridge = made.use(new Host(await addNamespace(), ""));
  await bridge.ip("link", "add", "bridge", "type", "bridge");
  // Snooping would block groups without recent membership reports.
  await bridge.ip(
    "link",
    "set",
    "bridge",
    "up",
    "type",
    "bridge",
    "mcast_snooping",
    "0",
  );
  await bridge.ip("address", "add", `${BRIDGE_ADDRESS}/24`, "dev", "bridge");
  const hosts: SegmentHost[] = [];
  for (let number = 1; number <= count; number++) {
    const host = made.use(
      new SegmentHost(await addNamespace(), number, bridge.name),
    );
    await host.ip("link", "set", "lo", "up");
    await host.createInterface();
    hosts.push(host);
  }
  const stack = made.move();
  return {
    hosts,
    host(index) {
      const host = hosts[index];
      if (!host) {
        throw new RangeError(`No host ${index} on a segment of ${count}`);
      }
      return host;
    },
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}

/** Creates a host with only loopback, 127.0.0.1, which multicast uses, too. */
export async function loneHost(): Promise<Host> {
  await using made = new AsyncDisposableStack();
  const host = made.use(new Host(await addNamespace(), "127.0.0.1"));
  await host.ip("link", "set", "lo", "up", "multicast", "on");
  await host.ip("route", "add", "224.0.0.0/4", "dev", "lo", "src", "127.0.0.1");
  made.move();
  return host;
}

async function addNamespace(): Promise<string> {
  // Parallel tests share the process id, but not the counters of modules.
  const unique = crypto.randomUUID().slice(0, 8);
  const name = `rookery-${Deno.pid}-${unique}`;
  await output(["ip", "netns", "add", name]);
  return name;
}

async function output(
  command: readonly string[],
  options: SpawnOptions = {},
): Promise<string> {
  const [program, ...args] = command;
  const done = await new Deno.Command(program!, {
    args,
    ...options,
    stdin: "null",
  }).output();
  const text = new TextDecoder();
  if (!done.success) {
    const printed = text.decode(done.stdout) + text.decode(done.stderr);
    throw new Error(
      `\`${command.join(" ")}\` ended with code ${done.code}:\n${printed}`,
    );
  }
  return text.decode(done.stdout);
}
