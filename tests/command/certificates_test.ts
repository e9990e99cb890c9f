/** Follows the manual's procedures for certificates, with real TLS on loopback. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { get } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import { startNode } from "rookery";
import { add, room } from "../keyed/room.ts";
import { stepsOf } from "../operations/procedure.ts";
import { certificates } from "../support/beam/tls.ts";
import { eventually } from "../support/eventually.ts";
import { freePort } from "../support/free_port.ts";
import { needs } from "../support/needs.ts";
import { RunningProcess } from "../support/netns_process.ts";
import { bundledProgram, patienceMs } from "../support/node_process.ts";

const ignore = needs("openssl"), address = "127.0.0.1";

Deno.test("a new authority fails no call, and nodes can join at each step", {
  ignore,
}, async () => {
  await using old = await certificates([address]);
  await using next = await certificates([address]);
  const steps = stepsOf(
    "Renew certificates",
    (name) =>
      Reflect.get(
        name.startsWith("OLD") ? old : next,
        name.slice(4).toLowerCase(),
      ),
  );
  const common = {
    cookie: "monster",
    address,
    epmd_address: address,
    epmd_port: freePort(),
    down_after_ms: patienceMs,
  };
  const first = { ca: old.ca, cert: old.cert, key: old.key };
  let count = 0;
  const start = (tls: typeof first) =>
    startNode({
      name: `n${count++}@${address}`,
      topologies: {},
      distribution: { ...common, tls },
    });
  await using host = await start(first);
  await using caller = await start(first);
  host.spawn("counter", room);
  await caller.connect(host.name);
  let isOver = false;
  async function call() {
    for (let n = 1; !isOver; n++) {
      assert.equal(
        await caller.actor("counter").ask(add, { timeoutMs: patienceMs }),
        n,
      );
      await sleep(2);
    }
  }
  async function rotate() {
    for (const { settings: tls } of steps) {
      await host.reconfigureDistribution({ ...common, tls });
      await using joining = await start(tls);
      for (const { name } of [caller, host]) {
        await eventually(async () => void await joining.connect(name));
      }
      await caller.reconfigureDistribution({ ...common, tls });
    }
    await using outdated = await start({ ...first, ca: next.ca });
    await assert.rejects(outdated.connect(host.name));
  }
  await Promise.all([call(), rotate().finally(() => isOver = true)]);
});

Deno.test(
  "SIGHUP rereads --tls-cert, and keeps the old one while the files don't match",
  { ignore },
  async () => {
    await using old = await certificates([address]);
    await using next = await certificates([address]);
    const port = freePort(),
      cert = `${old.folder}/cert.pem`,
      key = `${old.folder}/key.pem`;
    await using node = new RunningProcess([
      ...["sh", "-c", 'exec "$@" 2>&1', "sh"],
      ...bundledProgram().toSpliced(2, 0, "--allow-read"),
      ...[
        "--no-gossip",
        `--http=${port}`,
        "--tls-cert",
        cert,
        "--tls-key",
        key,
      ],
    ]);
    const serves = (ca: string) => eventually(() => checkLiveness(port, ca));
    await node.waitFor(/^no login: /);
    await Deno.writeTextFile(cert, next.cert);
    node.kill("SIGHUP");
    await node.waitFor(/^error: The certificate stays as it was/);
    await serves(old.ca);
    await Deno.writeTextFile(key, next.key);
    node.kill("SIGHUP");
    await serves(next.ca);

    assert.doesNotMatch(node.lines.join("\n"), /no readable/);
    await Deno.writeTextFile(cert, next.key);
    await Deno.writeTextFile(key, next.cert);
    node.kill("SIGHUP");
    await node.waitFor(/cert\.pem has no readable certificate\. .*PEM/);
    await node.waitFor(/key\.pem has no readable private key\. .*PEM/);
    await serves(next.ca);
  },
);

Deno.test(
  "SIGHUP renews --tls-cert also while the settings file waits for a restart",
  { ignore },
  async () => {
    await using old = await certificates([address]);
    await using next = await certificates([address]);
    const port = freePort(), { folder } = old;
    const configure = (name: string): void =>
      Deno.writeTextFileSync(
        `${folder}/node.json`,
        JSON.stringify({ name, topologies: {} }),
      );
    configure("before");
    await using node = new RunningProcess([
      ...["sh", "-c", 'exec "$@" 2>&1', "sh"],
      ...bundledProgram().toSpliced(2, 0, "--allow-read"),
      `--config=${folder}/node.json`,
      `--http=${port}`,
      `--tls-cert=${folder}/cert.pem`,
      `--tls-key=${folder}/key.pem`,
    ]);
    await node.waitFor(/^no login: /);
    configure("after");
    await Deno.writeTextFile(`${folder}/cert.pem`, next.cert);
    await Deno.writeTextFile(`${folder}/key.pem`, next.key);
    node.kill("SIGHUP");
    await node.waitFor(/needs a restart/);
    await eventually(() => checkLiveness(port, next.ca));
  },
);

/** Rejects unless a new connection gets a certificate from this authority, and the status 200. */
async function checkLiveness(port: number, ca: string): Promise<void> {
  const url = `https://${address}:${port}/livez`;
  const [response] = await once(get(url, { ca, agent: false }), "response");
  await once(response.resume(), "close");
  assert.equal(response.statusCode, 200);
}
