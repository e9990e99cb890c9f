/**
 * Runs one machine as each kind of actor, and compares the results with the table in docs/concepts.md.
 *
 * @module
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { ActorError } from "rookery";
import { assign, createMachine } from "xstate";
import { saved, SavingNodes } from "./saved/nodes.ts";

const bug = (): never => assert.fail("as ordered");

const machine = createMachine(
  {
    context: { n: 0 },
    on: {
      add: { actions: "add" },
      badGuard: { guard: bug, actions: "add" },
      badAssign: { actions: ["add", assign(bug)] },
      badAction: { actions: ["add", bug] },
    },
  },
  { actions: { add: assign({ n: ({ context }) => context.n + 1 }) } },
);

/** The options of `host`, by the heading of their column. */
const kinds = {
  "Named": undefined,
  "In memory": { store: false },
  "Saved": saved,
  "Durable": {},
};

async function start(all: SavingNodes, options: object | undefined) {
  const node = await all.withStore();
  if (options) node.host("room", machine, options);
  else node.spawn("room", machine);
  await all.until(() => node.health().isReady);
  const actor = options ? node.actor("room", "1") : node.actor("room");

  async function outcomeOf(call: () => Promise<unknown>): Promise<string> {
    try {
      await all.settle(call());
      return "resolves";
    } catch (error) {
      if (error instanceof ActorError) return error.code;
      const { name, message } = error as Error;
      return message.endsWith("as ordered") ? "the error" : name;
    }
  }

  return {
    all,
    options,
    stop: () => all.settle(node.stop()),
    ask: (type: string) => outcomeOf(() => actor.ask({ type })),
    async count() {
      await all.pass(100);
      return (await all.settle<{ context: { n: number } }>(actor.snapshot()))
        .context.n;
    },
  };
}

type Room = Awaited<ReturnType<typeof start>>;

const throwing = (type: string) => async (room: Room) => {
  const outcome = await room.ask(type);
  return `${outcome}, ${["reset", "undone", "committed"][await room.count()]}`;
};

/** Each gets a room that has counted to one, and returns the text of its cell. */
const rows: Record<string, (room: Room) => Promise<string>> = {
  "all nodes restart": async ({ all, options, stop }) => {
    await stop();
    const next = await start(all, options);
    return ["reset", "kept"][await next.count()]!;
  },
  "a guard throws": throwing("badGuard"),
  "assign throws": throwing("badAssign"),
  "a custom action throws": throwing("badAction"),
};

Deno.test("the kinds of actor differ as the table of concepts says", async () => {
  const page = readFileSync(
    new URL("../../docs/concepts.md", import.meta.url),
    "utf8",
  );
  const written = page.slice(page.indexOf("| When")).match(/^\| [^-].*/gm)!
    .map((line) => line.replace(/[`*]/g, "").split(/ *\| */).slice(1, -1));
  const found = [["When", ...Object.keys(kinds)]];
  for (const [label, run] of Object.entries(rows)) {
    const cells = [label];
    for (const options of Object.values(kinds)) {
      await using all = new SavingNodes();
      const room = await start(all, options);
      await room.ask("add");
      cells.push(await run(room));
    }
    found.push(cells);
  }
  assert.deepEqual(found, written);
});
