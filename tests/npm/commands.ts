/**
 * Runs each command of the installed package once. It fails if the help lists a command that hasn't run.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually } from "../support/eventually.ts";
import { loneHost, type RunningProcess } from "../support/netns.ts";
import { patienceMs } from "../support/netns_process.ts";

const machines = `
import { createMachine } from "xstate";
export const door = createMachine({ id: "door", initial: "shut", states: { shut: { on: { open: "ajar" } }, ajar: {} } });`;

/** The node that the commands talk to. */
const program = `
import { startNode } from "rookery";
import { fromTransition } from "xstate";
import { door } from "./machines.mjs";

const node = await startNode({
  topologies: {},
  http: { port: 8080 },
  durable: { store: "doors.db", lease_ms: 60_000 },
  overlays: { town: { symmetric_key: "32 random characters, not a word" } },
});
node.host("door", door);
node.host("room", door, { store: false });
node.erlang.spawn("echo", fromTransition((_, event) => void event.reply?.(42)));
for (const type of ["door", "room"]) await node.actor(type, "1").ask({ type: "open" }, { timeoutMs: 60_000 });
process.on("SIGINT", () => node.stop());
console.log("ready");`;

/** Command lines, with what they must print. */
type Cases = Readonly<Record<string, RegExp>>;

const withNode: Cases = {
  "overlays": /town/,
  "members town": /reachable/,
  "problems": /No known problems|warning/i,
  "recent": /It keeps no events/,
  "actors": /echo/,
  "chart door": /door_shut --> door_ajar/,
  "top room": /room\/1/,
  "ask door/2 open": /ajar/,
  "send door/3 open": /^/,
  "call echo": /42/,
  'publish town {"type":"chat"}': /published chat/,
};

const withoutNode: Cases = {
  "new project": /cd project/,
  "check rookery.jsonc": /is valid/,
  "completions bash": /complete /,
  "certificates keys --cookie tried-only-in-this-test": /Wrote ca\.pem/,
  "durable migrate --store doors.db": /up to date/,
  "durable list --store doors.db": /door\/3 +active +ajar/,
  "durable counts --store doors.db": /ajar +3/,
  "durable why door/1 --store doors.db": /Waits for an event/,
  "durable history door/1 --store doors.db": /open/,
  "durable retry --all door --store doors.db": /0 of 0/,
  "durable refused door --store doors.db": /refused/i,
  "durable check machines.mjs --store doors.db": /door: 3 fit/,
  "durable copy --from doors.db --to copy.db": /durable_actor +3/,
  "durable delete door/1 --store copy.db": /1 of 1/,
};

/** They print the address of an inspector. */
const servers = ["up", "demo", "inspect"];

const address = /http:\/\/[\w.]+:(\d+)/;

/** How long a command that serves must have lasted. */
const lastingMs = 3_000;

export async function testCommands(
  test: Deno.TestContext,
  runtime: string,
  installed: string,
): Promise<void> {
  const cwd = await Deno.makeTempDir({ dir: installed });
  await Deno.writeTextFile(`${cwd}/machines.mjs`, machines);
  await Deno.writeTextFile(`${cwd}/program.mjs`, program);
  await Deno.writeTextFile(`${cwd}/rookery.jsonc`, "{}");
  await using host = await loneHost();
  const options = { cwd, env: { HOME: cwd } }, tried: string[] = [];
  const commandOf = (line: string): string[] => {
    tried.push(`${line} `);
    return [
      runtime,
      `${installed}/node_modules/.bin/rookery`,
      ...line.split(" "),
    ];
  };
  const run = (line: string) =>
    host.run(["timeout", "120", ...commandOf(line)], options);
  const start = (line: string) => host.spawn(commandOf(line), options);
  const runAll = async (cases: Cases): Promise<void> => {
    for (const [line, expected] of Object.entries(cases)) {
      await test.step(line, async () => {
        assert.match(await run(line), expected);
      });
    }
  };

  const node = host.spawn([runtime, "program.mjs"], options);
  await node.waitFor(/^ready/);
  const subscriber = start("subscribe town chat");
  const watcher = start("actors --watch");
  await watcher.waitFor(/echo/);
  await runAll(withNode);
  await test.step("subscribe and actors --watch last until Ctrl+C", async () => {
    await sleep(lastingMs);
    // Nothing shows when the subscription has begun.
    await eventually(async () => {
      await run('publish town {"type":"chat","text":"late"}');
      await subscriber.waitFor(/late/, lastingMs);
    });
    for (const running of [subscriber, watcher]) await interrupt(running);
  });
  await interrupt(node);
  await runAll(withoutNode);
  await test.step("doctor", () =>
    assert.rejects(run("doctor --seconds 1"), /code 1:.*ok +port_free/s));

  for (const line of servers) {
    await test.step(`${line} serves until Ctrl+C`, async () => {
      await using server = start(line);
      const [, port] = address.exec(await server.waitFor(address))!;
      await sleep(lastingMs);
      const page = await host.run([
        "curl",
        "-fsSL",
        "--noproxy",
        "*",
        `http://127.0.0.1:${port}/`,
      ]);
      assert.match(page, /page\.js/);
      if (line === "inspect") {
        const reporter =
          `new WebSocket("ws://127.0.0.1:${port}").onopen = () => console.log("open")`;
        await host.spawn([runtime, "-e", reporter]).waitFor(/open/);
      }
      await interrupt(server);
    });
  }

  const names = [
    ...commandsIn(await run("help")),
    ...commandsIn(await run("help durable")).map((name) => `durable ${name}`),
  ];
  const isTried = (name: string) =>
    tried.some((line) => line.startsWith(`${name} `));
  assert.deepEqual(names.filter((name) => !isTried(name)), []);
}

async function interrupt(running: RunningProcess): Promise<void> {
  assert.equal(await Promise.race([running.status, "running"]), "running");
  running.kill("SIGINT");
  const limit = setTimeout(() => running.kill("SIGKILL"), patienceMs);
  const { code } = await running.status;
  clearTimeout(limit);
  assert.equal(code, 0);
}

function commandsIn(help: string): readonly string[] {
  const [, list = ""] = /\nCommands:\n(.*?)(\n\n|$)/s.exec(help) ?? [];
  const names = list.match(/(?<=^ {2})[a-z-]+/gm);
  assert(names, help);
  return names;
}
