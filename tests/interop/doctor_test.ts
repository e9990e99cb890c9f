/**
 * Breaks the network of test hosts in several ways, and checks what `rookery doctor` reports.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import type { Finding } from "../../src/protocol/doctor/finding.ts";
import { needs } from "../support/needs.ts";
import { type Host, loneHost, segment } from "../support/netns.ts";
import { bundledProgram, NodeProcess } from "../support/node_process.ts";
import { takingTurns } from "../support/soak.ts";

const ignore = needs("ip");
const cookie = "the cookie of this test";

/** Nodes announce themselves at least every 5 s, on a busy machine later. */
const untilHeartbeat = ["--seconds", "10"];

/** Long enough for checks that don't depend on other nodes. */
const briefly = ["--seconds", "1"];

/** The gate breaks the network in a few of these ways. protocol/doctor/findings_test.ts has the finding for each probe. */
const inTurn = takingTurns("doctor", 6);

Deno.test({
  name: "the doctor finds no errors if two nodes see each other",
  ignore,
}, async () => {
  await using lan = await segment(2);
  await using _node = await announcing(lan.host(1), ["--cookie", cookie]);
  const { code, findings } = await examined(lan.host(0), [
    ...untilHeartbeat,
    ...["--cookie", cookie],
  ]);
  assert.equal(code, 0);
  expectFinding(findings, "ok", "multicast_works", "10.77.0.1");
  expectFinding(findings, "ok", "port_free");
  expectFinding(findings, "ok", "peer_found", "theirs@10.77.0.2");
  expectFinding(findings, "ok", "epmd_responds", "10.77.0.2");
  expectFinding(findings, "ok", "connected", "theirs@10.77.0.2");
  expectFinding(findings, "hint", "low_ttl");
  assert(findings.every(({ code }) => code !== "no_answer"));
});

Deno.test({
  name: "under a VPN, the doctor names the LAN's interface, which then works",
  ignore,
}, async () => {
  await using lan = await segment(2);
  await using _node = await announcing(lan.host(1), []);
  const host = lan.host(0);
  await host.ip("link", "add", "tun0", "type", "veth", "peer", "name", "far");
  await host.ip("address", "add", "10.8.0.2/24", "dev", "tun0");
  for (const name of ["tun0", "far"]) await host.ip("link", "set", name, "up");
  await host.ip("route", "replace", "224.0.0.0/4", "dev", "tun0");
  const before = await examined(host, briefly, interfacesAllowed);
  assert.deepEqual(errors(before.findings), ["no_peers"]);
  expectFinding(before.findings, "hint", "other_lan", "--multicast-if eth0");
  const after = await examined(
    host,
    ["--multicast-if", "eth0"],
    interfacesAllowed,
  );
  expectFinding(after.findings, "ok", "peer_found", "10.77.0.2");
});

Deno.test(
  inTurn({
    name: "doctors on two hosts find each other",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    const both = await Promise.all(
      [0, 1].map((index) => examined(lan.host(index), untilHeartbeat)),
    );
    for (const { code, findings } of both) {
      expectFinding(findings, "ok", "peer_found", "a Rookery node at 10.77.0.");
      assert.equal(code, 0);
    }
  },
);

Deno.test(
  inTurn({
    name:
      "the doctor reports a missing multicast route, and one that uses loopback",
    ignore,
  }),
  async () => {
    await using lan = await segment(1);
    const host = lan.host(0);
    await host.ip("route", "delete", "224.0.0.0/4");
    const without = await examined(host, briefly, interfacesAllowed);
    assert.deepEqual(errors(without.findings), ["no_route"]);
    expectFinding(
      without.findings,
      "error",
      "no_route",
      "--multicast-if 10.77.0.1",
    );

    await host.ip("route", "add", "224.0.0.0/4", "dev", "lo");
    const looped = await examined(host, briefly, interfacesAllowed);
    assert.deepEqual(errors(looped.findings), ["loopback_only"]);
  },
);

Deno.test(
  inTurn({
    name: "the doctor reports a container that has only loopback",
    ignore,
  }),
  async () => {
    await using host = await loneHost();
    const looped = await examined(host, briefly);
    assert.deepEqual(errors(looped.findings), ["loopback_only"]);
    await host.ip("route", "delete", "224.0.0.0/4");
    const { findings } = await examined(host, briefly);
    assert.deepEqual(errors(findings), ["no_route"]);
  },
);

Deno.test(
  inTurn({
    name: "the doctor reports an interface that is down or missing",
    ignore,
  }),
  async () => {
    await using lan = await segment(1);
    const host = lan.host(0);
    const gone = await examined(host, [
      ...briefly,
      ...["--multicast-if", "10.9.9.9"],
    ]);
    assert.deepEqual(errors(gone.findings), ["interface_gone"]);
    await host.interfaceDown();
    const down = await examined(host, briefly, interfacesAllowed);
    assert.deepEqual(errors(down.findings), ["no_route"]);
    expectFinding(
      down.findings,
      "hint",
      "interface_without_multicast",
      "10.77.0.1",
    );
  },
);

Deno.test(
  inTurn({
    name:
      "the doctor reports a firewall that blocks multicast, but not the missing peers",
    ignore: ignore || needs("tc"),
  }),
  async () => {
    await using lan = await segment(2);
    const host = lan.host(0);
    await using _node = await announcing(lan.host(1));
    await blockMulticast(host);
    const { code, findings } = await examined(host, untilHeartbeat);
    assert.equal(code, 1);
    assert.deepEqual(errors(findings), ["probe_lost"]);
    expectFinding(findings, "error", "probe_lost", "don't come back");
  },
);

Deno.test(
  inTurn({
    name: "a port in use is an error, and a shared port isn't",
    ignore,
  }),
  async () => {
    await using lan = await segment(1);
    const host = lan.host(0);
    {
      await using holder = host.spawn(holding("udp4", 5353));
      await holder.waitFor(/^holding/);
      const { findings } = await examined(host, [...briefly, "--port", "5353"]);
      assert.deepEqual(
        errors(findings),
        ["address_in_use"],
      );
      expectFinding(findings, "error", "address_in_use", "mDNS");
    }
    await using node = NodeProcess.start(host, []);
    await node.waitFor("node_started");
    const { findings } = await examined(host, briefly);
    expectFinding(findings, "ok", "port_shared");
  },
);

Deno.test(
  inTurn({
    name: "the doctor distinguishes missing and wrong secrets",
    ignore,
  }),
  async () => {
    await using lan = await segment(4);
    const [host, hidden, plain] = [lan.host(0), lan.host(1), lan.host(2)];
    await using _hidden = await announcing(hidden, ["--secret", "right"]);
    await using _plain = await announcing(plain);
    const [without, wrong] = await Promise.all([
      examined(host, untilHeartbeat),
      // On another host, because a doctor binds the port alone for a moment, in which a second one can't start to listen.
      examined(lan.host(3), [...untilHeartbeat, "--secret", "wrong"]),
    ]);
    expectFinding(without!.findings, "error", "secret_missing", hidden.address);
    expectFinding(without!.findings, "ok", "peer_found", plain.address);
    expectFinding(wrong!.findings, "error", "wrong_secret", hidden.address);
    expectFinding(
      wrong!.findings,
      "error",
      "peer_without_secret",
      plain.address,
    );
    for (const { line } of [without!, wrong!]) assert(!line.includes("right"));
  },
);

Deno.test(
  inTurn({
    name: "the doctor finds a node in the other default group of libcluster",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    await using _node = await announcing(lan.host(1), [
      "--multicast-addr",
      "230.1.1.251",
    ]);
    const { findings } = await examined(lan.host(0), [
      ...untilHeartbeat,
      ...["--multicast-addr", "233.252.1.32"],
    ]);
    expectFinding(findings, "error", "other_group", "before 3.3.0");
  },
);

Deno.test(
  inTurn({
    name: "the doctor reports a wrong cookie, and hosts without EPMD",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    await using node = NodeProcess.start(lan.host(1), [
      ...["--no-gossip", "--name", "theirs@10.77.0.2", "--cookie", cookie],
    ]);
    await node.waitFor("epmd_serving");
    const { findings, line } = await examined(lan.host(0), [
      ...["--no-gossip", ...briefly, "--cookie", `${cookie}?`],
      ...["--connect", "theirs@10.77.0.2", "--connect", "nobody@10.77.0.2"],
      ...["--connect", "ghost@10.77.0.1"],
    ]);
    expectFinding(findings, "error", "wrong_cookie", "theirs@10.77.0.2");
    expectFinding(findings, "error", "not_registered", "nobody@10.77.0.2");
    expectFinding(findings, "error", "epmd_refused", "10.77.0.1");
    assert(!line.includes(cookie), line);
  },
);

Deno.test(
  inTurn({
    name:
      "the doctor reports a missing host, and another program on EPMD's port",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    const talker = `
    const listener = Deno.listen({ port: 4369 });
    console.log("talking");
    for await (const line of listener) {
      await line.write(new TextEncoder().encode("HTTP/1.1 400 Bad\\r\\n\\r\\n"));
      line.close();
    }
  `;
    await using other = lan.host(1).spawn([Deno.execPath(), "eval", talker]);
    await other.waitFor(/^talking/);
    const { findings } = await examined(lan.host(0), [
      ...[
        "--no-gossip",
        "--connect",
        "a@10.77.0.2",
        "--connect",
        "b@10.77.0.99",
      ],
    ]);
    assert.deepEqual(errors(findings), ["epmd_nonsense", "epmd_timed_out"]);
    expectFinding(findings, "error", "epmd_nonsense", "10.77.0.2");
    expectFinding(findings, "ok", "no_epmd");
  },
);

Deno.test(
  inTurn({
    name: "packets of another protocol are a hint, not an error",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    const talker = `
    import { createSocket } from "node:dgram";
    const socket = createSocket("udp4");
    setInterval(() => socket.send("hello there", 45892, "233.252.1.32"), 300);
  `;
    await using _other = lan.host(1).spawn([Deno.execPath(), "eval", talker]);
    const { findings } = await examined(lan.host(0), ["--seconds", "3"]);
    expectFinding(findings, "hint", "unknown_packets", "10.77.0.2");
    assert.deepEqual(errors(findings), []);
  },
);

Deno.test(
  inTurn({
    name:
      "the doctor reports an overlay's wrong key and secret, and a member's clock",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    const sender = fileURLToPath(new URL("skewed_digest.ts", import.meta.url));
    const overlay = (symmetric_key: string, secret?: string) =>
      `office=${
        JSON.stringify({
          port: 6666,
          symmetric_key,
          cipher: "aes-256-cbc",
          secret,
          multicast: { ip: "239.1.1.1" },
        })
      }`;
    await using _late = lan.host(1).spawn([
      ...[Deno.execPath(), "run", "--allow-net", sender],
      ...["239.1.1.1", "6666", "right", "3600"],
    ]);
    const [skewed, wrong, secretive] = await Promise.all(
      [overlay("right"), overlay("wrong"), overlay("right", "ours")].map((
        given,
      ) =>
        examined(lan.host(0), [
          ...["--no-gossip", "--seconds", "4", "--overlay", given],
        ])
      ),
    );
    expectFinding(skewed!.findings, "ok", "member_found", "late (10.77.0.2)");
    expectFinding(skewed!.findings, "hint", "clock_skew", "s ahead of this");
    expectFinding(wrong!.findings, "error", "wrong_key", "10.77.0.2");
    expectFinding(
      secretive!.findings,
      "error",
      "wrong_overlay_secret",
      "10.77.0.2",
    );
  },
);

Deno.test(
  inTurn({
    name: "a missing permission is reported before other checks",
    ignore,
  }),
  async () => {
    await using lan = await segment(1);
    const listed = "--allow-net=0.0.0.0:45892,230.1.1.251:45892";
    const trials = await Promise.all(
      [["--allow-net", "--deny-net=233.252.1.32:45892"], [listed]].map((
        given,
      ) => examined(lan.host(0), briefly, given)),
    );
    for (const { code, findings } of trials) {
      assert.equal(code, 1);
      assert.deepEqual(errors(findings), ["permission_missing"]);
      const [{ message }] = findings as [Finding];
      assert.equal(message, "Deno denies access to 233.252.1.32:45892");
    }
  },
);

Deno.test({
  name: "each finding is one line, and wrong usage exits with 2",
  ignore,
}, async () => {
  await using lan = await segment(1);
  const host = lan.host(0);
  const { line, code } = await ran(host, ["doctor", ...briefly]);
  assert.equal(code, 1);
  assert.match(line, /^error {2}no_peers: No other node found on /);
  assert.equal(line.match(/^error /gm)!.length, 1);
  assert.match(line, /^ok {5}port_free: UDP port 45892 is free$/m);
  assert.equal((await ran(host, ["doctor", "--seconds", "0"])).code, 2);
  assert.equal((await ran(host, ["doctor", "--port", "0"])).code, 2);
});

/**
 * Blocks incoming multicast, including the host's own packets that come back. Redirects it to an interface that is down,
 * since the kernel may lack a firewall.
 */
async function blockMulticast(host: Host): Promise<void> {
  await host.ip("link", "add", "sink", "type", "veth", "peer", "name", "sunk");
  const eth0 = ["dev", "eth0"];
  const away = ["action", "mirred", "egress", "redirect", "dev", "sink"];
  await host.run(["tc", "qdisc", "add", ...eth0, "ingress"]);
  await host.run([
    ...["tc", "filter", "add", ...eth0, "ingress", "protocol", "ip"],
    ...["u32", "match", "ip", "dst", "224.0.0.0/4", ...away],
  ]);
}

const interfacesAllowed = ["--allow-net", "--allow-sys=networkInterfaces"];

/** Runs the doctor on a host and returns its findings. */
async function examined(
  host: Host,
  args: readonly string[],
  permissions: readonly string[] = ["--allow-net"],
) {
  const { code, line } = await ran(
    host,
    ["doctor", "--json", ...args],
    permissions,
  );
  const findings = line.trimEnd().split("\n")
    .map((text): Finding => JSON.parse(text));
  return { code, findings, line };
}

async function ran(
  host: Host,
  args: readonly string[],
  permissions: readonly string[] = ["--allow-net"],
) {
  const [deno, run, , main] = bundledProgram();
  const command = ["netns", "exec", host.name, deno!, run!];
  const { code, stdout, stderr } = await new Deno.Command("ip", {
    args: [...command, "--no-prompt", ...permissions, main!, ...args],
    stdin: "null",
  }).output();
  const text = new TextDecoder();
  const problem = text.decode(stderr);
  assert.equal(problem === "", code !== 2, problem);
  return { code, line: text.decode(stdout) };
}

/** Expects a finding with this level, code and text. */
function expectFinding(
  findings: readonly Finding[],
  level: Finding["level"],
  code: string,
  text = "",
): void {
  const found = findings.some((finding) =>
    finding.level === level && finding.code === code &&
    `${finding.message}. ${finding.advice}`.includes(text)
  );
  const all = findings.map((finding) => JSON.stringify(finding)).join("\n");
  assert(found, `no ${level} ${code} with "${text}" in:\n${all}`);
  const same = findings.find((finding) => finding.code === code);
  assert(level === "ok" || same?.advice, `${code} has no advice`);
}

function errors(findings: readonly Finding[]): readonly string[] {
  return findings.filter(({ level }) => level === "error")
    .map(({ code }) => code);
}

/** Starts a node that announces itself. */
async function announcing(
  host: Host,
  args: readonly string[] = [],
): Promise<NodeProcess> {
  const node = NodeProcess.start(host, [
    ...["--name", `theirs@${host.address}`, "--announce", ...args],
  ]);
  await node.waitFor("node_started");
  return node;
}

/** A program that binds a port and doesn't share it. */
function holding(type: string, port: number): readonly string[] {
  const script = `
    import { createSocket } from "node:dgram";
    createSocket("${type}").bind(${port}, "0.0.0.0", () => console.log("holding"));
  `;
  return [Deno.execPath(), "eval", script];
}
