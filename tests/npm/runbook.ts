/**
 * Deploys a bug under traffic, and recovers by the commands of the runbooks, as they are printed.
 *
 * @module
 */
import assert from "node:assert/strict";
import { loneHost } from "../support/netns.ts";
import { isFullRun } from "../support/sim_scenario.ts";

const burst = isFullRun ? 10_000 : 1_000;

const files = {
  "machines.mjs": `
    import { assign, createMachine } from "xstate";
    const numberOf = (event) => process.env.BUG ? event.item.n : event.n;
    export const invoice = createMachine({
      context: { seen: [] },
      on: {
        book: { actions: assign({ seen: ({ context, event }) => [...context.seen, numberOf(event)] }) },
        mark: { actions: assign({ mark: ({ event }) => event.mark }) },
        withdraw: { actions: assign(() => { throw new RangeError("frozen"); }) },
      },
    });`,
  // Books the numbers from its argument on, until it reads a line. Then it prints the next number, and what was booked.
  "shop.mjs": `
    import { setTimeout as sleep } from "node:timers/promises";
    import { startNode } from "rookery";
    import { invoice } from "./machines.mjs";
    const node = await startNode({
      name: "shop@127.0.0.1", distribution: { cookie: process.env.COOKIE }, warnings: false,
      http: { port: 8080 }, durable: { store: process.argv[2], lease_ms: 60_000 },
    });
    node.host("invoice", invoice);
    const actors = Array.from({ length: 50 }, (_, key) => node.actor("invoice", String(key)));
    const drain = (mark = Math.random()) => Promise.all(actors.map(async (actor) => {
      await actor.enqueue({ type: "mark", mark });
      return await actor.waitFor(({ context }) => context.mark === mark, { timeoutMs: 600_000 });
    }));
    let next = Number(process.argv[3]), isOpen = true;
    const book = () => actors[next % actors.length].enqueue({ type: "book", n: next++ });
    if (next === 0) await actors[0].enqueue({ type: "withdraw" });
    while (next < ${burst}) await Promise.all(actors.map(book));
    await drain();
    console.log("open");
    process.stdin.once("data", () => isOpen = false);
    while (isOpen) await Promise.all([book(), sleep(50)]);
    const seen = (await drain()).flatMap(({ context }) => context.seen);
    await node.stop();
    console.log(JSON.stringify({ next, seen }));`,
  // Kills the command while its fourth transaction is on the way.
  "kill.mjs": `
    import { PostgresStore, SqliteStore } from "rookery/durable";
    let calls = 0;
    for (const { prototype } of [PostgresStore, SqliteStore]) {
      const { redeliver } = prototype;
      prototype.redeliver = function (keys) {
        if (++calls === 4) setImmediate(() => process.kill(process.pid, "SIGKILL"));
        return redeliver.call(this, keys);
      };
    }`,
};

/** `installed` is a project that has the package. */
export async function testRunbooks(
  node: string,
  installed: string,
  store: string,
): Promise<void> {
  const cwd = await Deno.makeTempDir({ dir: installed });
  for (const [name, text] of Object.entries(files)) {
    await Deno.writeTextFile(`${cwd}/${name}`, text);
  }
  const page = await Deno.readTextFile(
    new URL("../../docs/reference/problems.md", import.meta.url),
  );
  const printed = new Set(page.match(/(?<=`rookery\s)[^`]+/g)),
    unused = new Set(printed);
  await using host = await loneHost();
  const env = { HOME: cwd, COOKIE: crypto.randomUUID() };

  const run = async (part: string, TEXT = "", ...options: string[]) => {
    const line = printed.has(part)
      ? part
      : [...printed].find((it) => it.includes(part))!;
    unused.delete(line);
    const values = {
      COOKIE: env.COOKIE,
      STORE: store,
      TYPE: "invoice",
      "TYPE/KEY": "invoice/0",
      FILE: "machines.mjs",
      NAME: "shop@127.0.0.1",
      TEXT,
    };
    const words = line.split(/\s+/).map((word) =>
      Reflect.get(values, word) ?? word
    );
    const command = host.spawn([
      node,
      ...options,
      `${installed}/node_modules/.bin/rookery`,
      ...words,
    ], { cwd, env });
    return { ...await command.status, text: command.lines.join("\n") };
  };
  const countOf = async (part: string, text?: string) =>
    Number(/\d+$/.exec((await run(part, text)).text));
  const deploy = async (BUG: string, first: number) => {
    const shop = host.spawn([node, "shop.mjs", store, `${first}`], {
      cwd,
      env: { ...env, BUG },
      input: true,
    });
    await shop.waitFor(/^open$/, 600_000);
    return async (): Promise<{ next: number; seen: number[] }> => {
      await shop.writeLine("");
      return JSON.parse(await shop.waitFor(/^\{/));
    };
  };
  const list = "refused TYPE --store", deliver = "--retry --error";

  const endBug = await deploy("yes", 0);
  assert(await countOf(list) > burst);
  assert.match((await run("problems")).text, /reading 'n'[^]*machines\.mjs:3/);
  assert.equal((await run("durable check")).code, 0);
  const endFix = await deploy("", (await endBug()).next);
  assert.equal((await run("durable retry --all")).code, 0);
  assert.equal(await countOf("--discard", "frozen"), 1);
  const kept = await countOf(list);
  assert.equal(
    (await run(deliver, "TypeError", "--import=./kill.mjs")).signal,
    "SIGKILL",
  );
  const left = await countOf(deliver, "TypeError");
  assert(left > 0 && left < kept, `${left} were left`);
  assert.equal((await run(list)).text, "Refused: 0");
  await Promise.all([...unused].map(async (line) => {
    const { code, text } = await run(line);
    // The doctor finds no other computer.
    assert(
      code === 0 || code === 1 && text.includes("loopback_only"),
      `${line}: ${code} ${text}`,
    );
  }));
  const { next, seen } = await endFix();
  assert.deepEqual(
    seen.sort((a, b) => a - b),
    Array.from({ length: next }, (_, n) => n),
  );
}
