// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { startNode } from "rookery";
import { type Append, MemoryStore, SqliteStore } from "rookery/durable";
import { createMachine } from "xstate";
import { ran } from "../../cli/client_world.ts";
import { eventually } from "../../support/eventually.ts";
import { needs } from "../../support/needs.ts";
import { PostgresServer } from "../../support/postgres.ts";
import { add, room } from "../room.ts";

const index = {
  n: ({ context }: any) => context.n,
  kept: ({ context }: any) => context.kept?.slice(0, 300),
};

async function start(store: any, everyMs?: number, fields = {}) {
  const losses: unknown[] = [];
  const node = await startNode<any>(
    { topologies: {}, durable: { store } },
    undefined,
    (event) => void (event.type === "state_lost" && losses.push(event)),
  );
  node.host("room", room, {
    index: { ...index, ...fields },
    ...everyMs && { store: { everyMs } },
  });
  return {
    node,
    room: (key: string): any => node.actor("room", key),
    async [Symbol.asyncDispose]() {
      await node.stop();
      assert.deepEqual(losses, []);
    },
  };
}

/** Takes rooms through saves, restarts, lists, a deletion, and a time as durable actors. */
async function lifeIn(store: unknown): Promise<void> {
  const board = 'é😀\0"$'.repeat(400_000), note = "long ".repeat(60);
  {
    await using first = await start(store, 3_600_000);
    for (const key of "1123") await first.room(key).ask(add);
    await first.room("1").ask(add, { id: "third" });
    await first.room("2").ask({ type: "keep", value: note });
    await first.room("3").ask({ type: "close" });
    first.room("large").send({ type: "keep", value: board });
    await first.room("only read").snapshot();
  }
  {
    await using second = await start(store, 20);
    const { node, room } = second;
    assert.equal(await room("1").ask(add, { id: "third" }), 3);
    assert.ok((await room("large").snapshot()).context.kept === board);
    assert.equal(await room("3").result(), 1);
    await room("large").delete();
    assert.equal(await node.count("room"), 3);
    assert.equal(await node.count("room", { status: "done" }), 1);
    const { actors } = await node.list("room", {
      fields: true,
      state: "open",
      order: "oldest",
    });
    assert.deepEqual(
      Object.fromEntries(actors.map(({ key, fields }: any) => [key, fields])),
      { 1: { n: 3, kept: null }, 2: { n: 1, kept: note } },
    );
    await room("2").snapshot();
    await room("1").ask(add);
    await eventually(async () =>
      assert.equal(await node.count("room", { where: { n: 4 } }), 1)
    );
    const timesOf = (all: readonly any[]) =>
      Object.fromEntries(all.map(({ key, changedAtMs }) => [key, changedAtMs]));
    const before = timesOf(actors);
    const after = timesOf((await node.list("room")).actors);
    assert.ok(after[1] > before[1] && after[2] === before[2]);
  }
  {
    await using durable = await start(store);
    assert.equal(await durable.room("1").ask(add), 5);
  }
  const isOpen = (snapshot: any) => snapshot.matches("open");
  await using last = await start(store, 20, { isOpen });
  assert.equal(await last.node.count("room", { where: { isOpen: true } }), 2);
  assert.equal(await last.room("1").ask(add), 6);
  assert.equal(await last.room("large").ask(add), 1);
}

async function inFolder(work: (file: string) => Promise<void>): Promise<void> {
  const folder = await Deno.makeTempDir();
  await work(`${folder}/rooms.db`)
    .finally(() => Deno.remove(folder, { recursive: true }));
}

Deno.test("saved actors keep their state in a MemoryStore", () =>
  lifeIn(new MemoryStore()));

Deno.test("saved actors keep their state in SQLite", () => inFolder(lifeIn));

Deno.test("saved actors keep their state in PostgreSQL", {
  ignore: needs("postgres"),
}, async () => {
  await using server = await PostgresServer.start();
  await lifeIn(await server.newSchema());
});

Deno.test("saved actors keep their state in a store that encrypts it", () =>
  inFolder(async (file) => {
    class Encrypting extends SqliteStore {
      sealText = (text: string) => btoa(encodeURIComponent(text));
      unsealText = (text: string) => decodeURIComponent(atob(text));

      override async load(id: string) {
        const row = await super.load(id);
        return row && { ...row, state: decodeURIComponent(atob(row.state)) };
      }

      override append(batch: readonly Append[]) {
        return super.append(batch.map((append) => ({
          ...append,
          state: btoa(encodeURIComponent(append.state)),
        })));
      }
    }
    await using store = new Encrypting(file);
    await lifeIn(store);
    const { state } = (await SqliteStore.prototype.load.call(store, "room/1"))!;
    assert.doesNotMatch(state, /context/);
  }));

Deno.test("on a real clock, a timer doesn't make a key that is only read look changed", async () => {
  const store = new MemoryStore();
  {
    await using host = await start(store, 1);
    const machine = createMachine({
      after: { 3_600_000: {} },
      on: { read: { actions: ({ event }) => event.reply(1) } },
    });
    host.node.host("timed", machine, { store: { everyMs: 1 } });
    await host.node.actor("timed", "1").ask({ type: "read" });
  }
  await using next = await start(store, 1);
  assert.equal(await next.node.count("timed"), 0);
});

Deno.test("the commands list, count, check and delete saved actors, and a running one notices its deletion", () =>
  inFolder(async (file) => {
    const run = async (...args: string[]) => {
      const { code, out, err } = await ran(
        ["durable", ...args, "--store", file],
        () => Promise.reject(new Error("unexpected request")),
      );
      assert.equal(code, 0, err);
      return out.join("\n");
    };
    await using host = await start(file, 20);
    for (const key of "12") await host.room(key).ask(add);
    await eventually(async () =>
      assert.equal(await host.node.count("room"), 2)
    );
    assert.match(await run("list"), /room\/1 .*open.*\nroom\/2 /);
    assert.match(await run("counts"), /room .*open.* 2/);
    const module = fileURLToPath(new URL("hosting.ts", import.meta.url));
    assert.match(
      await run("check", module, "--wake"),
      /room: 2 fit\nroom: these continue now\n/,
    );
    await run("delete", "room/1");
    await eventually(async () =>
      assert.equal((await host.room("1").snapshot()).context.n, 0)
    );
  }));
