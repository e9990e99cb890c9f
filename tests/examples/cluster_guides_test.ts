/**
 * The commands and programs of the README and of the guides to discovery and overlays, on hosts in network namespaces.
 *
 * @module
 */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { documents, examplesOf } from "../architecture/documents.ts";
import { root } from "../architecture/source.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { type Host, loneHost, segment } from "../support/netns.ts";
import { takingTurns } from "../support/soak.ts";
import { greetEachOther, townForNetwork } from "./town.ts";
// Loads the command's dependencies, which the hosts can't download.
import "../support/node_process.ts";
import { someOf } from "../support/sim_scenario.ts";

const ignore = needs("ip", "ss", "sh", "curl");
const clone = fileURLToPath(root);

/** The secrets that the guides ask their reader to make and export. */
const exported = {
  PASSWORD: crypto.randomUUID(),
  KEY: crypto.randomUUID(),
  SECRET: crypto.randomUUID(),
  COOKIE: crypto.randomUUID(),
};

/** The only code block of a page that contains `text`. */
function blockOf(page: string, text: string): string {
  const guide = documents().find(({ path }) => path === `docs/${page}`)!;
  const found = examplesOf(guide).filter(({ code }) => code.includes(text));
  assert.equal(found.length, 1, text);
  return found[0]!.code;
}

/** A reader's terminal on a host: a folder with `main.ts`, in which `deno` is installed. */
async function terminals() {
  const cwd = await Deno.makeTempDir();
  const path = `${dirname(Deno.execPath())}:${Deno.env.get("PATH")}`;
  const env = { PATH: path, NO_PROXY: "*", no_proxy: "*", ...exported };
  const options = { cwd, env };
  const shell = (script: string) => [
    ...["sh", "-ec"],
    script.replaceAll("10.0.0.", "10.77.0.").replace(/^sudo /, "")
      .replace(
        / (main\.ts|docs\/\S+)/,
        ` --config '${clone}deno.json' '${clone}'$1`,
      ),
  ];
  return {
    cwd,
    run: (host: Host, script: string) => host.run(shell(script), options),
    spawn: (host: Host, script: string) =>
      host.spawn(shell(`exec ${script}`), options),
    [Symbol.asyncDispose]: () => Deno.remove(cwd, { recursive: true }),
  };
}

/** The gate runs the README's commands, and those of one other guide. */
const inTurn = takingTurns("cluster guides", 4);

Deno.test({
  name: "the README's programs print what their comments say",
  ignore,
}, async () => {
  await using terminal = await terminals();
  await using host = await loneHost();
  await host.ip("route", "del", "224.0.0.0/4");
  const { text } = documents().find(({ path }) => path === "README.md")!;
  const [overlay, durable] = [...text.matchAll(/^Run it with `(.+?)`/gm)]
    .map(([, command]) => command!);
  const copies = [1, 2].map(() => terminal.spawn(host, `${overlay} 2>&1`));
  assert.deepEqual(await greetEachOther(copies), [[], []]);
  const withPorts = "deno run --allow-net docs/examples/first/overlay.ts";
  assert.equal(await terminal.run(host, withPorts), "hello\n");
  for (const name of ["typed", "moving"]) {
    const command = `deno run --allow-net docs/examples/first/${name}.ts`;
    assert.equal(await terminal.run(host, command), "paid\n");
  }
  assert.equal(await terminal.run(host, durable!), "open\n");
  assert.equal(await terminal.run(host, durable!), "paid\n");
});

Deno.test(
  inTurn({
    name:
      "on a LAN, the guide's overlay prints no warning, and the doctor and a client find it",
    ignore,
  }),
  async () => {
    await using terminal = await terminals();
    await using lan = await segment(2);
    await Deno.writeTextFile(`${terminal.cwd}/town.ts`, townForNetwork());
    const town =
      `deno run --allow-net --allow-env=KEY --config '${clone}deno.json' town.ts 2>&1`;
    const copies = [0, 0, 1].map((n) => terminal.spawn(lan.host(n), town));
    for (const copy of copies) await copy.waitFor(/^hello/);
    const key = JSON.stringify(exported.KEY);
    const doctor =
      `deno run --allow-net main.ts doctor --no-gossip --overlay 'town={"symmetric_key":${key}}'`;
    await eventually(async () => {
      assert.match(
        await terminal.run(lan.host(0), doctor),
        /Overlay town: found town@\S+ \(10\.77\.0\.2\)/,
      );
    });
    await Deno.writeTextFile(
      `${terminal.cwd}/client.ts`,
      `import { connectOverlay, defineOverlay } from "rookery";
    const town = defineOverlay("town"), symmetric_key = ${key};
    ${blockOf("guides/overlays.md", "connectOverlay")}`,
    );
    await terminal.run(
      lan.host(0),
      `deno run --allow-net --config '${clone}deno.json' client.ts`,
    );
    assert.deepEqual(await greetEachOther(copies), [[], [], []]);
  },
);

Deno.test({
  name: "in the guide to actors by key, a room outlives its node",
  ignore,
}, async () => {
  await using terminal = await terminals();
  await using host = await loneHost();
  const { text } = documents().find(({ path }) =>
    path === "docs/guides/keyed.md"
  )!;
  const [, command] = /^Run it with `(.+?)`/m.exec(text)!;
  assert.equal(await terminal.run(host, command!), "2\n");
});

for (const network of someOf("README networks", ["on a LAN", "offline"])) {
  Deno.test({
    name:
      `${network}, the README's nodes find each other, connect with a cookie, and call an order`,
    ignore,
  }, async () => {
    await using terminal = await terminals();
    await using lan = await segment(1);
    const host = lan.host(0);
    if (network === "offline") await host.deleteInterface();
    const { text } = documents().find(({ path }) => path === "README.md")!;
    const [, command] = /^\$ (deno .+)$/m.exec(text)!;
    const [, cookie] = /`(--cookie .+?)`/.exec(text)!;
    const [, offline] = /Offline,[^`]+`(.+?)`/.exec(text)!;
    // Only on loopback may the cookie be as short as its placeholder.
    const connecting = network === "offline"
      ? `${cookie} ${offline}`
      : cookie!.replace("SECRET", "$COOKIE");
    for (
      const [options, report] of [
        ["", / is reachable at /],
        [connecting, / is up$/],
      ] as const
    ) {
      const nodes = [1, 2].map(() =>
        terminal.spawn(host, `${command} ${options}`)
      );
      for (const node of nodes) await node.waitFor(report);
      for (const node of nodes) await node.stop();
    }

    if (network === "on a LAN") {
      const refused = terminal.spawn(host, `${command} ${cookie} 2>&1`);
      await refused.waitFor(/cookie: .* 16 .*--multicast-if 127\.0\.0\.1/);
      assert.equal((await refused.status).code, 2);
    }

    const [shop, till] = text.match(/^deno run .*\/(shop|till)\.ts$/gm)!;
    await terminal.spawn(host, shop).waitFor(/^The order is open/);
    assert.equal(await terminal.run(host, till!), "paid\n");
    // The README's cookie is public, so the shop must not listen on the LAN.
    const listening = await host.run(["ss", "-Hltn"]);
    assert.match(listening, / 127\.0\.0\.1:/);
    assert.doesNotMatch(listening, /^(?!(\S+\s+){3}(127\.|\[::1\]))./m);
  });
}

Deno.test(
  inTurn({
    name:
      "in the guide to discovery, programs connect and the command joins them",
    ignore,
  }),
  async () => {
    const block = (text: string) => blockOf("guides/discovery.md", text);
    await using terminal = await terminals();
    await using lan = await segment(2);
    const [one, other] = [lan.host(0), lan.host(1)];
    const program =
      "deno run --allow-net --allow-env docs/examples/discovery/node.ts";
    const nodes = lan.hosts.map((host) => terminal.spawn(host, program));
    await nodes[0]!.waitFor(/^Connected to rookery-\w+@10\.77\.0\.2$/);
    await nodes[1]!.waitFor(/^Connected to rookery-\w+@10\.77\.0\.1$/);

    assert.match(block("config :libcluster"), /secret: .*"SECRET"/);
    await Deno.writeTextFile(
      `${terminal.cwd}/secret.txt`,
      `${exported.SECRET}\n`,
    );
    const joining = block("--announce --secret").trim();
    const command = terminal.spawn(
      one,
      // Only a terminal gets a generated password.
      `script --quiet --return --command 'exec ${joining}' /dev/null`,
    );
    const [, , password] = (await command.waitFor(/ superuser: /)).split(": ");
    await terminal.run(
      one,
      block("/debug").replace("superuser:PASSWORD", password!.trim()),
    );
    await command.waitFor(/received heartbeat from rookery-\w+@10\.77\.0\.2/);
    await command.stop();
    await nodes[1]!.stop();
    const doctor = `${block(" doctor ").trim()} || true`;
    await eventually(async () => {
      assert.match(
        await terminal.run(other, doctor),
        /^ok .*rookery-\w+@10\.77\.0\.1/m,
      );
    });
  },
);

Deno.test(
  inTurn({
    name:
      "in the guide to discovery, an interface or a route replaces the default route",
    ignore,
  }),
  async () => {
    const block = (text: string) => blockOf("guides/discovery.md", text);
    await using terminal = await terminals();
    await using lan = await segment(2);
    for (const host of lan.hosts) await host.ip("route", "del", "224.0.0.0/4");
    terminal.spawn(lan.host(0), block("--multicast-if"));
    const bare = terminal.spawn(lan.host(1), "deno run --allow-net main.ts");
    await bare.waitFor(/no route leads to the multicast group/);
    await terminal.run(lan.host(1), block("ip route add"));
    await bare.waitFor(/@10\.77\.0\.1 is reachable at 10\.77\.0\.1$/);
  },
);

Deno.test(
  inTurn({
    name:
      "in the example with Python, events cross between two hosts over IPv4 and IPv6",
    ignore: ignore || needs("python3"),
  }),
  async () => {
    const block = (text: string) => blockOf("examples/python/README.md", text);
    await using terminal = await terminals();
    await using lan = await segment(2);
    const [one, other] = [lan.host(0), lan.host(1)];
    const nodes = lan.hosts.map((host) => terminal.spawn(host, block("--tls")));
    for (const node of nodes) await node.waitFor(/ started \(gossip\)$/);
    /** Publishes until the subscription has reached the second node. */
    const arrives = (
      overlay: string,
      { lines }: { lines: readonly string[] },
      line: RegExp,
    ) =>
      eventually(async () => {
        await terminal.run(
          other,
          block(" publish ").replace("office", overlay),
        );
        assert.match(lines.join("\n"), line);
      });

    await terminal.run(one, block("$host:8080/overlays/office"));
    for (const node of nodes) await node.waitFor(/office {2}member_in /);
    const subscriber = terminal.spawn(one, block(" subscribe office "));
    await arrives("office", subscriber, /^{"type":"chat","text":"hello"}$/m);
    const echo = await Deno.readTextFile(
      `${clone}docs/examples/python/echo.py`,
    );
    await Deno.writeTextFile(
      `${terminal.cwd}/echo.py`,
      echo.replace("10.0.0.", "10.77.0."),
    );
    terminal.spawn(other, "python3 echo.py");
    await eventually(async () => {
      await terminal.run(other, block("from curl"));
      assert(subscriber.lines.includes('{"type":"echo","text":"from curl"}'));
    });

    await terminal.run(one, block("/overlays/lab"));
    await nodes[0]!.waitFor(/bridge socket listening on \[::1\]:6701$/);
    await Deno.writeTextFile(
      `${terminal.cwd}/client.ts`,
      `import { connectOverlay } from "rookery";
    const client = await connectOverlay({
      host: "::1", port: 6701, symmetric_key: "${exported.KEY}", member_name: "reader", secret: "its own",
    });
    for await (const { fields } of client.subscribe(["chat"])) console.log(fields[0].value);`,
    );
    const client = terminal.spawn(
      one,
      `deno run --allow-net --config '${clone}deno.json' client.ts`,
    );
    await arrives("lab", client, /^{"text":"hello"}$/m);
  },
);
