/**
 * The distribution over TLS, compatible with OTP's `inet_tls`.
 *
 * @module
 */
import assert from "node:assert/strict";
import { Beam, cookie } from "../support/beam/beam.ts";
import { RookeryNode } from "../support/beam/rookery_node.ts";
import { certificates } from "../support/beam/tls.ts";
import { needs } from "../support/needs.ts";
import { segment } from "../support/netns.ts";
import { bundledProgram } from "../support/node_process.ts";
import { inSoak } from "../support/soak.ts";
import { assertNoCrash, spawnCounter } from "./beam_pair.ts";

const ignore = needs("ip", "erl", "elixir", "openssl");

Deno.test({
  name: "with mutual TLS, both sides can connect, and calls work",
  ignore,
}, async () => {
  await using lan = await segment(2);
  await using made = await certificates(
    lan.hosts.map(({ address }) => address),
  );
  const { ca, cert, key, erl } = made;
  await using beam = await Beam.start(lan.host(1), { erl });
  await using rookery = await RookeryNode.start(lan.host(0), {
    distribution: { tls: { ca, cert, key, verify: "peer" } },
  });
  const nodeAtom = `:"${rookery.node}"`;
  await spawnCounter(rookery);
  assert.equal(await beam.eval(`Node.connect(${nodeAtom})`), "true");
  assert.equal(
    await beam.eval(`GenServer.call({:counter, ${nodeAtom}}, {:add, 2})`),
    "2",
  );
  await beam.eval(`Node.disconnect(${nodeAtom})`);
  await rookery.waitFor("node_down", { node: beam.node });
  await rookery.run(({ node }, beamNode) => node.connect(beamNode), beam.node);
  assert.equal(
    await beam.eval(`GenServer.call({:counter, ${nodeAtom}}, :count)`),
    "2",
  );
});

// In the gate, the next two tests refuse BEAM nodes with another certificate and without TLS.
Deno.test(
  inSoak({
    name:
      "nodes without TLS or with a certificate of another authority are refused",
    ignore,
  }),
  async () => {
    await using lan = await segment(3);
    const addresses = lan.hosts.map(({ address }) => address);
    await using made = await certificates(addresses);
    await using otherCertificates = await certificates(addresses);
    const { ca, cert, key } = made;
    await using rookery = await RookeryNode.start(lan.host(0), {
      distribution: { tls: { ca, cert, key, verify: "peer" } },
    });
    await using plain = await Beam.start(lan.host(1), { name: "plain" });
    await using untrusted = await Beam.start(lan.host(2), {
      name: "untrusted",
      erl: otherCertificates.erl,
    });
    for (const beam of [plain, untrusted]) {
      assert.equal(
        await beam.eval(`Node.connect(:"${rookery.node}")`),
        "false",
      );
      await assert.rejects(
        rookery.run(({ node }, beamNode) => node.connect(beamNode), beam.node),
        /Cannot connect/,
      );
    }
    assertNoCrash(rookery);
  },
);

Deno.test({
  name:
    "Elixir joins encrypted with the files of `rookery certificates`, and only with those of the right cookie",
  ignore,
}, async () => {
  await using lan = await segment(3);
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const start = async (at: number, cookie: string): Promise<Beam> => {
    const printed = await lan.host(at).run([
      ...bundledProgram().toSpliced(2, 1, "--allow-read", "--allow-write"),
      ...["certificates", `${folder}/${at}`, "--cookie", cookie],
    ]);
    const erl = printed.trim().split("\n").at(-1)!;
    return stack.use(await Beam.start(lan.host(at), { erl }));
  };
  const [beam, stale, rookery] = await Promise.all([
    start(1, cookie),
    start(2, "last year's cookie"),
    RookeryNode.start(lan.host(0)).then((it) => stack.use(it)),
  ]);
  const nodeAtom = `:"${rookery.node}"`;
  const connect = ({ node }: Beam): Promise<void> =>
    rookery.run(({ node }, other) => node.connect(other), node);
  assert.equal(await stale.eval(`Node.connect(${nodeAtom})`), "false");
  await rookery.waitFor("connections_refused", { reason: "wrong_cookie" });
  await assert.rejects(connect(stale), /the cookies differ/);

  await spawnCounter(rookery);
  const add = `GenServer.call({:counter, ${nodeAtom}}, {:add, 2})`;
  assert.equal(await beam.eval(add), "2");
  await beam.eval(`Node.disconnect(${nodeAtom})`);
  await rookery.waitFor("node_down", { node: beam.node });
  await connect(beam);
  assert.equal(await beam.eval(add), "4");
});

Deno.test({
  name:
    "whichever side dials, a plain Elixir node makes the log and the doctor name tls: false",
  ignore,
}, async () => {
  await using lan = await segment(2);
  const host = lan.host(0), advice = /tls: false \(--no-dist-tls\)/;
  await using beam = await Beam.start(lan.host(1));
  const options = ["--no-gossip", "--cookie", cookie, "--connect", beam.node];
  const name = `web@${host.address}`;
  await using node = host.spawn([
    ...["sh", "-c", 'exec "$@" 2>&1', "sh", ...bundledProgram()],
    ...["--no-http", "--name", name, ...options],
  ]);
  const doctor = async (...more: string[]): Promise<string> => {
    await using doctor = host.spawn(
      [...bundledProgram(), "doctor", "--seconds", "1", ...options, ...more],
    );
    await doctor.status;
    return doctor.lines.join("\n");
  };
  await node.waitFor(/ started/);
  const [encrypted, plain] = await Promise.all([
    doctor(),
    doctor("--no-dist-tls"),
  ]);
  assert.match(encrypted, advice);
  assert.match(plain, /Connected to beam@/);
  assert.match(await node.waitFor(/beam@.*TLS/), advice);
  assert.equal(await beam.eval(`Node.connect(:"${name}")`), "false");
  assert.match(await node.waitFor(/refused \d+ connections/), advice);
});
