/**
 * Dials the servers in a file with each of Rookery's TLS clients.
 *
 * @module
 */
import { readFileSync } from "node:fs";
import process from "node:process";
import { PostgresStore } from "rookery/durable";
import { startNode } from "../../mod.ts";
import { sendRequest } from "../../src/ports/http/client.ts";
import { systemClock } from "../../src/ports/system_clock.ts";
import { tcpNetwork as tcp } from "../../src/ports/tcp/network.ts";
import { podLookup } from "../../src/processes/cluster/kubernetes.ts";
import type { Identity } from "../support/certificates.ts";

export interface Dial extends Target {
  readonly name: string;
  readonly client: keyof typeof clients;
}

interface Target {
  readonly port: number;
  readonly caFile: string;
}

const { own, dials, epmdPort }: {
  own: Identity;
  dials: Dial[];
  epmdPort: number;
} = JSON.parse(readFileSync(process.argv[2]!, "utf8"));

const distribution = {
  cookie: "32_random_characters_not_a_word",
  epmd_port: epmdPort,
};
const node = await startNode(
  { name: "app@127.0.0.1", topologies: {}, warnings: false, distribution },
);

async function postgres({ port, caFile }: Target, mode: string): Promise<void> {
  await using store = new PostgresStore(
    `postgres://shop:test@localhost:${port}/shop?sslmode=${mode}&sslrootcert=${caFile}`,
  );
  await store.open();
}

function kubernetes(port: number, ca?: string): Promise<unknown> {
  const pods = {
    api: `https://localhost:${port}`,
    selector: "app=shop",
    basename: "app",
    mode: "ip",
  } as Parameters<typeof podLookup>[0];
  const readFile = (path: string) =>
    Promise.resolve(path.endsWith("ca.crt") ? ca : "test");
  return new Promise(
    podLookup(pods, { clock: systemClock, tcp, readFile }, node.name),
  );
}

const clients = {
  async distribution({ port, caFile }: Target): Promise<void> {
    const ca = readFileSync(caFile, "utf8");
    const tls = { ...own, ca, server_name: "localhost" };
    await node.reconfigureDistribution({ ...distribution, tls });
    await node.connect(`${port}@127.0.0.1`);
  },
  postgres: (to: Target) => postgres(to, "verify-full"),
  "postgres with any name": (to: Target) =>
    postgres(to, "verify-ca&uselibpqcompat=true"),
  kubernetes: ({ port, caFile }: Target) =>
    kubernetes(port, readFileSync(caFile, "utf8")),
  "kubernetes without ca": ({ port }: Target) => kubernetes(port),
  "command without ca": ({ port }: Target) =>
    sendRequest(new Request(`https://localhost:${port}/v1/node`)),
};

for (const dial of dials) {
  // No server answers, so each attempt fails. On Deno, the second one may resume the session of the first.
  for (const _ of "Deno" in globalThis ? [1, 2] : [1]) {
    await Promise.allSettled([clients[dial.client](dial)]);
  }
}
await node.stop();
