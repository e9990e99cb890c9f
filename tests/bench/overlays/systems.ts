/**
 * Starts the systems that `overlays_bench.ts` compares. Host 0 publishes, the last host runs the broker, and the others subscribe.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { cp, writeFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import type { Host, RunningProcess, Segment } from "../../support/netns.ts";
import { root } from "../released.ts";

interface Kind {
  /** Of the programs in `host.js`. */
  readonly program: string;
  readonly broker?: readonly string[];
}

export const kinds: Readonly<Record<string, Kind>> = {
  nats_tls: {
    program: "natsTls",
    broker: ["nats-server", "--tls", "--tlscert=cert.pem", "--tlskey=key.pem"],
  },
  nats: { program: "nats", broker: ["nats-server"] },
  mosquitto: { program: "mqtt", broker: ["mosquitto", "-c", "mosquitto.conf"] },
  floor: { program: "floor" },
  nodes: { program: "node" },
  bridges: { program: "client" },
  tcp: { program: "group" },
  released: { program: "node" },
  released_bridges: { program: "client" },
};

export interface System {
  readonly name: string;
  readonly lan: Segment;
  readonly servers: readonly RunningProcess[];
  /** For each host its program, and then the node of a client. The publisher comes first. */
  readonly hosts: RunningProcess[][];
}

const cwd = `${root}dist/overlays`;

/** Mosquitto's defaults would drop all but 1,000 events of a burst, and delay small packets. */
const mosquittoSettings = `user root
log_dest none
max_queued_messages 0
set_tcp_nodelay true
allow_anonymous true
listener 8883
certfile cert.pem
keyfile key.pem
`;

/** Installs the clients of the brokers, and creates a certificate for the broker's address. */
export async function install(address: string): Promise<void> {
  for (const file of ["host.js", "honest.ts", "samples.js", "package.json"]) {
    await cp(`${root}tests/bench/overlays/${file}`, `${cwd}/${file}`);
  }
  execFileSync("npm", ["install", "--silent", "--ignore-scripts"], { cwd });
  const request =
    "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=broker " +
    `-addext basicConstraints=CA:FALSE -addext subjectAltName=IP:${address},DNS:localhost ` +
    "-keyout key.pem -out cert.pem";
  execFileSync("openssl", request.split(" "), { cwd, stdio: "pipe" });
  await writeFile(`${cwd}/mosquitto.conf`, mosquittoSettings);
}

/**
 * @param runtime The command that runs a script.
 * @param bundled The path of Rookery's bundle.
 */
export async function start(
  name: string,
  lan: Segment,
  runtime: readonly string[],
  bundled: string,
): Promise<System> {
  const { program, broker } = kinds[name]!;
  const server = lan.hosts.at(-1)!;
  const servers = broker ? [server.spawn(broker, { cwd })] : [];
  const launch = async (host: Host, kind: string, role: string) => {
    const folder = Deno.env.get("PROFILE");
    const flags = folder
      ? [
        "--cpu-prof",
        `--cpu-prof-dir=${folder}/${name}-${role}-${host.address}`,
      ]
      : [];
    const source = broker ? server.address : bundled;
    const script = ["host.js", kind, role, source, host.address];
    const process = host.spawn([...runtime, ...flags, ...script], {
      input: true,
      cwd,
    });
    await ask(process, "count");
    return process;
  };
  const hosts = await Promise.all(
    lan.hosts.slice(0, -1).map(async (host, index) => {
      const role = index === 0 ? "publisher" : "subscriber";
      if (program !== "client") return [await launch(host, program, role)];
      const node = await launch(host, "node", "bridge");
      return [await launch(host, program, role), node];
    }),
  );
  await ask(hosts[0]!.at(-1)!, "awaitSubscribers", hosts.length - 1);
  return { name, lan, servers, hosts };
}

export async function stopFrom(
  { hosts }: System,
  index: number,
): Promise<void> {
  await Promise.all(
    hosts.splice(index).map(async (processes) => {
      for (const process of processes) {
        await ask(process, "stop");
        await Promise.race([process.status, sleep(5_000, 0, { ref: false })]);
      }
    }),
  );
}

export async function ask<Result>(
  process: RunningProcess,
  command: string,
  argument?: unknown,
): Promise<Result> {
  await process.writeLine(JSON.stringify([command, argument]));
  return JSON.parse(await process.waitFor(/^\[/, 180_000))[0];
}
