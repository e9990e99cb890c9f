/**
 * Runs the command of the manifests in docs/guides/kubernetes.md, their probes, and the end of a pod. Instead of Kubernetes,
 * it uses network namespaces with the same kind of addresses, DNS names, mounted secret and signals.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { DnsServer } from "../support/dns_server.ts";
import { needs } from "../support/needs.ts";
import { type Host, type RunningProcess, segment } from "../support/netns.ts";
// Loads the program's dependencies with the test's, because the host has no network access.
import "../support/node_process.ts";

const root = new URL("../../", import.meta.url);

Deno.test({
  name:
    "the manifests for Kubernetes start nodes that discover each other, pass their probes and end by SIGTERM",
  ignore: needs("ip", "dnsmasq", "curl"),
}, async () => {
  const manifests = await Deno.readTextFile(
    new URL("docs/guides/kubernetes.md", root),
  );
  const command = [
    ...listItems(manifests, "command"),
    ...listItems(manifests, "args"),
  ];
  const probes = [...manifests.matchAll(/httpGet: \{(.*)\}/g)]
    .map(([, fields = ""]) => urlOf(fields));
  assert.equal(probes.length, 2);

  await using lan = await segment(3);
  const [server, ...pods] = lan.hosts;
  await using dns = await DnsServer.start(server!, pods);
  await dns.set("rookery.default.svc", pods.map(({ address }) => address));
  await using secret = await mountSecret("a long random text");
  const nodes = pods.map((pod) => startPod(pod, command, secret.path));
  await using first = nodes[0]!;
  await using second = nodes[1]!;
  await Promise.all([
    waitForLog(first, { event: "node_up", node: `web@${pods[1]!.address}` }),
    waitForLog(second, { event: "node_up", node: `web@${pods[0]!.address}` }),
  ]);
  for (const probe of probes) {
    // The kubelet is on another host, and doesn't check the certificate.
    await server!.run(["curl", "-sSkf", probe(pods[0]!.address)]);
  }
  first.kill("SIGTERM");
  assert.equal((await first.status).code, 0);
  await waitForLog(second, {
    event: "node_down",
    node: `web@${pods[0]!.address}`,
  });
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
  // Logs go to standard error, and the test waits for standard output.
  const merged = ["sh", "-c", 'exec "$@" 2>&1', "sh", Deno.execPath()];
  return pod.spawn([...merged, ...args], { cwd: fileURLToPath(root) });
}

/** Waits for a line of the log with these fields. */
async function waitForLog(
  node: RunningProcess,
  fields: Readonly<Record<string, string>>,
): Promise<void> {
  const wanted = Object.entries(fields)
    .map(([name, value]) => `"${name}":"${value}"`);
  await node.waitFor((line) => wanted.every((each) => line.includes(each)));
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
