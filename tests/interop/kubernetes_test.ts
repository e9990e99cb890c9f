/**
 * Runs the command of the manifests in docs/examples/service/kubernetes.yaml, their probes, and the end of a pod. Instead of Kubernetes,
 * it uses network namespaces with the same kind of addresses, DNS names, mounted secret and signals.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { DnsServer } from "../support/dns_server.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { type Host, type RunningProcess, segment } from "../support/netns.ts";
// Loads the program's dependencies with the test's, because the host has no network access.
import "../support/node_process.ts";

const root = new URL("../../", import.meta.url);
const METRICS_TOKEN = "0123456789abcdef".repeat(4);

Deno.test({
  name:
    "the manifests for Kubernetes start a program that passes its probes, and keeps its keys through a rollout with a new cookie",
  ignore: needs("ip", "dnsmasq", "curl"),
}, async () => {
  const manifests = await Deno.readTextFile(
    new URL("docs/examples/service/kubernetes.yaml", root),
  );
  const [init, separator, ...command] = [
    ...listItems(manifests, "command"),
    ...listItems(manifests, "args"),
  ];
  // Only the image has its init process.
  assert.deepEqual([init, separator], ["/tini", "--"]);
  const probes = [...manifests.matchAll(/httpGet: \{(.*)\}/g)]
    .map(([, fields = ""]) => urlOf(fields));
  assert.equal(probes.length, 3);

  await using lan = await segment(3);
  const [server, ...pods] = lan.hosts;
  await using dns = await DnsServer.start(server!, pods);
  await dns.set("rookery.default.svc", pods.map(({ address }) => address));
  await using secret = await mountSecret("a long random text");
  // The kubelet is on another host.
  const get = (url: string) => server!.run(["curl", "-sSf", url]);
  const ready = ({ address }: Host) =>
    eventually(async () => {
      for (const probe of probes) await get(probe(address));
    });
  async function visit({ address }: Host, count: number): Promise<void> {
    const counts = await get(`http://${address}:3000/[1-8]`);
    assert.deepEqual(counts.trim().split("\n"), Array(8).fill(`${count}`));
  }

  await using first = startPod(pods[0]!, command, secret.path);
  await ready(pods[0]!);
  await visit(pods[0]!, 1);
  await Deno.writeTextFile(`${secret.path}/cookie`, "another long random text");
  first.kill("SIGHUP");
  await first.waitFor(/reloaded/);
  // As in Compose, this one finds its own address.
  const unnamed = command.filter((part) => !part.startsWith("--name"));
  await using _second = startPod(pods[1]!, unnamed, secret.path);
  await ready(pods[1]!);
  await visit(pods[1]!, 2);
  const metrics = `http://${pods[1]!.address}:8080/metrics`;
  await assert.rejects(get(metrics), /401/);
  assert.match(
    await server!.run([
      "curl",
      "-sSf",
      "--oauth2-bearer",
      METRICS_TOKEN,
      metrics,
    ]),
    /^rookery_connections.* 1$/m,
  );
  first.kill("SIGTERM");
  assert.equal((await first.status).code, 0);
  await visit(pods[1]!, 3);
});

/** The items of a list in the manifests. */
function listItems(manifests: string, key: string): readonly string[] {
  const [, items = ""] =
    new RegExp(`^ *${key}:\\n((?: *- .*\\n)+)`, "m").exec(manifests) ?? [];
  return [...items.matchAll(/- (.*)/g)].map(([, item]) => item!);
}

/** Converts `scheme: HTTPS, port: 8080, path: /livez`. */
function urlOf(fields: string): (address: string) => string {
  const given = Object.fromEntries(
    fields.split(",").map((field) => field.trim().split(": ")),
  );
  const scheme = `${given.scheme}`.toLowerCase();
  return (address) => `${scheme}://${address}:${given.port}${given.path}`;
}

function startPod(
  pod: Host,
  command: readonly string[],
  secrets: string,
): RunningProcess {
  const [program, ...args] = command.map((part) =>
    part.replace("$(POD_IP)", pod.address).replace("/etc/rookery", secrets)
  );
  assert.equal(program, "deno");
  const cwd = fileURLToPath(new URL("docs/examples/service", root));
  return pod.spawn([Deno.execPath(), ...args], {
    cwd,
    env: { METRICS_TOKEN, HOSTNAME: pod.address },
  });
}

/** A folder as Kubernetes mounts a secret: its files are links. */
async function mountSecret(cookie: string) {
  const path = await Deno.makeTempDir();
  await Deno.mkdir(`${path}/..data`);
  await Deno.writeTextFile(`${path}/..data/cookie`, cookie);
  await Deno.symlink("..data/cookie", `${path}/cookie`);
  return {
    path,
    [Symbol.asyncDispose]: () => Deno.remove(path, { recursive: true }),
  };
}
