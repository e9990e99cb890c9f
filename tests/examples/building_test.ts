/**
 * The building of "Coming from MQTT": the guide's commands on one computer, and faults on three hosts without routes.
 *
 * @module
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { appendFileSync, cpSync, mkdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
// Fetches what the example imports, since its hosts have no network.
import "../support/node_process.ts";
import { documents, examplesOf } from "../architecture/documents.ts";
import { root } from "../architecture/source.ts";
import { chromiumOn, fetchForBundle } from "../support/browser/example_host.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import {
  type Host,
  loneHost,
  type RunningProcess,
  segment,
} from "../support/netns.ts";
import { takingTurns } from "../support/soak.ts";

const clone = fileURLToPath(root);
const example = `${clone}docs/examples/building`;
const config = `--config '${clone}deno.json'`;
const guide = documents().find(({ path }) =>
  path === "docs/examples/building/README.md"
)!;

function blockOf(text: string): string {
  return examplesOf(guide).find(({ code }) => code.includes(text))!.code;
}

/** A copy of the example, with its stores and pins. */
async function site() {
  const cwd = await Deno.makeTempDir();
  cpSync(example, cwd, {
    recursive: true,
    filter: (path) => !/(\.db.*|\.jsonl|pins)$/.test(path),
  });
  mkdirSync(`${cwd}/pins`);
  const PATH = `${dirname(Deno.execPath())}:${Deno.env.get("PATH")}`;
  const env = { PATH, SECRET: crypto.randomUUID(), XDG_STATE_HOME: cwd };
  const linesOf = (file: string) =>
    readFileSync(`${cwd}/${file}`, "utf8").trim().split("\n");
  return {
    linesOf,
    append: (file: string, value: unknown) =>
      appendFileSync(`${cwd}/${file}`, `${value}\n`),
    shell(host: Host, script: string): RunningProcess {
      const command = script.replaceAll(/deno (run|bundle)/g, `$& ${config}`);
      return host.spawn(["sh", "-ec", command], { cwd, env });
    },
    lampIs: (value: string) =>
      until(() => assert.equal(linesOf("pins/hall-lamp").at(-1), value)),
    [Symbol.asyncDispose]: () => Deno.remove(cwd, { recursive: true }),
  };
}

function until(check: () => void): Promise<void> {
  return eventually(() => Promise.resolve().then(check));
}

async function startMosquitto(host: Host): Promise<void> {
  await host.spawn(["sh", "-c", "exec mosquitto 2>&1"]).waitFor(/ running$/);
}

/** The gate runs one of these uses of the example. */
const inTurn = takingTurns("building", 3);

Deno.test(
  inTurn({
    name:
      "building: the guide's commands lead to a panel that shows and switches the lamp",
    ignore: needs("ip", "sh", "curl", "openssl", "chromium"),
  }),
  async () => {
    fetchForBundle(`${example}/wall.ts`);
    await using made = new AsyncDisposableStack();
    const folder = made.use(await site()), host = made.use(await loneHost());
    await host.ip("route", "del", "224.0.0.0/4");
    folder.shell(host, `${blockOf("box.ts hub").replace(/^cd .*/, "")} wait`);
    const page = await made.use(await chromiumOn(host, made)).newPage();
    const panel = "http://127.0.0.1:3000";
    await host.run([
      ..."curl -sf --noproxy * --retry 120 --retry-delay 1 --retry-all-errors"
        .split(" "),
      panel,
    ]);
    await page.goto(panel);
    const shows = (text: string) =>
      page.getByText(text).waitFor({ timeout: 60_000 });

    await shows('"online/hall-lamp": true');
    folder.append("pins/hall-motion", 1);
    await shows('"value/hall-lamp": 1');
    await page.getByRole("button").click();
    await shows("lamp: 0");
    await folder.lampIs("0");
  },
);

Deno.test(
  inTurn({
    name:
      "building: lights work without the hub, door events survive power cuts, and Mosquitto is bridged",
    ignore: needs("ip", "sh", "mosquitto", "mosquitto_pub", "mosquitto_sub"),
  }),
  async () => {
    // MQTT.js stays out of the lock file, where its @types/node would replace Deno's.
    execFileSync(
      Deno.execPath(),
      ["cache", "--quiet", "--no-lock", "plug.ts"],
      {
        cwd: example,
      },
    );
    await using folder = await site();
    await using lan = await segment(3);
    for (const host of lan.hosts) await host.ip("route", "del", "224.0.0.0/4");
    const [hub, floor, entrance] = [lan.host(0), lan.host(1), lan.host(2)];
    const start = (host: Host, args: string) =>
      folder.shell(host, `exec deno run -A ${args}`);
    const kill = (program: RunningProcess) => {
      program.kill("SIGKILL");
      return program.status;
    };
    const journalHas = (type: string, values: readonly number[]) =>
      until(() => {
        const readings = folder.linesOf("log.jsonl").map((line) =>
          JSON.parse(line)
        );
        assert.deepEqual(
          readings.filter((it) => it.type === type).map((it) => it.value),
          values,
        );
      });
    /** Runs code in a further node. */
    async function probe(
      host: Host,
      name: string,
      code: string,
    ): Promise<void> {
      folder.append(
        `${name}.ts`,
        `import { node } from "./cluster.ts"; const options = { timeoutMs: 50_000 };
      ${code}; await node.stop(); console.log("done");`,
      );
      await start(host, `${name}.ts ${name}`).waitFor(/^done$/);
    }

    folder.append("wall.js", "");
    folder.append("pins/hall-door", 0);
    folder.append("pins/hall-lamp", 0);
    await startMosquitto(floor);
    await floor.run(["mosquitto_pub", "-r", "-t", "plug/state", "-m", "1"]);
    const commands = floor.spawn(["mosquitto_sub", "-t", "plug/set"]);
    const box = start(hub, "box.ts hub");
    const door = start(entrance, "device.ts hall-door");
    await journalHas("door", [0]);
    const others = [
      "box.ts floor",
      "device.ts hall-lamp",
      "device.ts hall-motion",
      "--no-lock plug.ts office-plug",
    ]
      .map((args) => start(floor, args));
    await journalHas("lamp", [0]);
    await journalHas("plug", [1]);
    await probe(
      hub,
      "switch",
      'await node.actor("device:office-plug").ask({ type: "set", value: 0 }, options)',
    );
    await commands.waitFor(/^0$/);

    await hub.interfaceDown();
    await kill(box);
    const swings = Array.from({ length: 20 }, (_, n) => n + 1);
    folder.append("pins/hall-door", swings.join("\n"));
    folder.append("pins/hall-motion", 1);
    await folder.lampIs("1");
    // The outbox takes this after the readings, so they are on its disk.
    await probe(
      entrance,
      "marker",
      'await node.actor("outbox:hall-door", "main").ask({ type: "marker" }, options)',
    );
    await kill(door);
    await hub.ip("link", "set", "eth0", "up");
    others.push(
      start(hub, "box.ts hub"),
      start(entrance, "device.ts hall-door"),
    );
    // A device that starts reports its present value.
    await journalHas("door", [0, ...swings, 20]);

    for (const program of others) program.kill("SIGINT");
    for (const program of others) assert.equal((await program.status).code, 0);
  },
);

Deno.test(
  inTurn({
    name:
      "building: the guide's pipe takes a message from Mosquitto to an overlay",
    ignore: needs("ip", "sh", "mosquitto", "mosquitto_pub", "mosquitto_sub"),
  }),
  async () => {
    await using folder = await site();
    await using host = await loneHost();
    const shell = (script: string) =>
      folder.shell(
        host,
        script.replace("rookery ", `deno run -A '${clone}main.ts' `),
      );
    await startMosquitto(host);
    await shell(
      `rookery --overlay 'town={"symmetric_key":"the key of this test"}'`,
    ).waitFor(
      /bridge socket listening/,
    );
    const subscriber = shell("rookery subscribe town plug --bare");
    shell(blockOf("mosquitto_sub"));
    await eventually(async () => {
      await host.run(["mosquitto_pub", "-t", "plug/state", "-m", "1"]);
      await subscriber.waitFor(/^{"type":"plug","value":1}$/, 500);
    });
  },
);
