/** The table of faults in the guide to overlays, with real processes. */
import assert from "node:assert/strict";
import { bundled } from "../support/bundled.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import {
  type RunningProcess,
  type Segment,
  segment,
} from "../support/netns.ts";
import { PostgresServer } from "../support/postgres.ts";
import { someOf } from "../support/sim_scenario.ts";
import { takingTurns } from "../support/soak.ts";

const program = bundled("tests/interop/listeners_node.ts");

function building(lan: Segment) {
  const spawn = (n: number, ...args: string[]) =>
    lan.host(n).spawn([Deno.execPath(), "run", "-A", program, ...args], {
      input: true,
    });
  const door = spawn(0, "door");
  return {
    async start(n: number, commands: string, store = "") {
      const box = spawn(n, `box${n}`, store);
      await box.writeLine(commands);
      return box;
    },
    /** An event of `box` shows that the door knows its subscriptions. */
    async meet(box: RunningProcess) {
      const word = crypto.randomUUID();
      await eventually(async () => {
        await box.writeLine(`greet ${word}`);
        assert(door.lines.includes(word));
      });
    },
    async publish(n: number) {
      await door.writeLine(`publish ${n}`);
      await door.waitFor(/^published/);
    },
  };
}

function shows(box: RunningProcess, ...patterns: RegExp[]) {
  return eventually(() => {
    for (const each of patterns) {
      assert(
        box.lines.some((line) => each.test(line)),
        `${each} in ${box.lines}`,
      );
    }
    return Promise.resolve();
  });
}

async function end(box: RunningProcess, how: "stop" | "kill") {
  if (how === "kill") box.kill("SIGKILL");
  else await box.writeLine("stop");
  await box.status;
}

/** The gate has the faults of a listener or those of a key. */
const inTurn = takingTurns("interop listeners", 2);

Deno.test(
  inTurn({
    name:
      "a listener gets its events after a pulled cable or a kill, and a gap after a deployment",
    ignore: needs("ip"),
  }),
  async () => {
    await using lan = await segment(2);
    const { start, meet, publish } = building(lan);
    let box = await start(1, "listen first");
    await meet(box);
    await lan.host(1).interfaceDown();
    await publish(1);
    await lan.host(1).interfaceUp();
    await shows(box, /^first: 1$/);
    await meet(box);
    await publish(2);
    await shows(box, /^first: 1 2$/);

    await end(box, "kill");
    await publish(3);
    box = await start(1, "listen first");
    await shows(box, /^first:( 2)? 3$/);
    await box.writeLine("listen late");
    await meet(box);
    await publish(4);
    await shows(box, /^first:( 2)? 3 4$/, /^late: gap 4$/);

    await end(box, "stop");
    await publish(5);
    box = await start(1, "listen first");
    await meet(box);
    await publish(6);
    await shows(box, /^first: gap 6$/);
  },
);

/** The saved key may lose event 1 with the kill, and a slow box may lose its lease, which is another gap. */
async function failOver(store: string) {
  await using lan = await segment(3);
  const { start, meet, publish } = building(lan);
  const keys = ["plain", "durable", "saved"];
  const commands = keys.map((key) => `host ${key}`).join("\n");
  async function run(box: number, event: number) {
    const running = await start(box, commands, store);
    await shows(running, ...keys.map((key) => RegExp(`^${key}:`)));
    await meet(running);
    await publish(event);
    await shows(running, ...keys.map((key) => RegExp(`^${key}:.* ${event}$`)));
    return running;
  }
  await end(await run(1, 1), "kill");
  await publish(2);
  await end(await run(2, 3), "stop");
  await shows(
    await run(1, 4),
    /^plain: 1( gap)+ 3( gap)+( 1)? 2 3 4$/,
    /^durable: 1( gap)+ 3( gap)+ 4$/,
    /^saved:( 1)?( gap)* 3( gap)+ 4$/,
  );
}

for (const kind of someOf("failover", ["SQLite", "PostgreSQL"])) {
  Deno.test(
    inTurn({
      name:
        `on ${kind}, a key that fails over and returns repeats events only without skipOlder`,
      ignore: needs("ip") || kind === "PostgreSQL" && needs("postgres"),
    }),
    async () => {
      if (kind === "PostgreSQL") {
        await using server = await PostgresServer.start();
        return await failOver(await server.newSchema(server.folder));
      }
      const folder = await Deno.makeTempDir();
      try {
        await failOver(`${folder}/keys.db`);
      } finally {
        await Deno.remove(folder, { recursive: true });
      }
    },
  );
}
