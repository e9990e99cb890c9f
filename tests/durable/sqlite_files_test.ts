/**
 * A SQLite store whose files something else touches.
 *
 * @module
 */
import assert from "node:assert/strict";
import fs from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { startNode } from "rookery";
import { SqliteStore } from "rookery/durable";
import { assign, createMachine, fromCallback } from "xstate";
import { FolderWatch, TIMESTAMP_MS } from "../../src/ports/folder_watch.ts";
import { eventually } from "../support/eventually.ts";
import { needsLinux } from "../support/system.ts";
import { RunningProcess } from "../support/netns_process.ts";
import { appendOf } from "./append_of.ts";
import { someOf } from "../support/sim_scenario.ts";

/** A store, and another process on its file. */
class Scene implements AsyncDisposable {
  readonly folder = Deno.makeTempDirSync();
  readonly file = `${this.folder}/a.db`;
  readonly store = new SqliteStore(this.file);
  readonly acknowledged: string[] = [];
  readonly shell = new RunningProcess([
    Deno.execPath(),
    "run",
    "-A",
    "--no-check",
    fileURLToPath(new URL("sqlite_shell.ts", import.meta.url)),
    this.file,
  ], { input: true });
  #count = 0;

  async write(store: SqliteStore = this.store): Promise<void> {
    const id = `order/${this.#count++}`;
    assert.deepEqual(await store.append([appendOf(id)]), [true]);
    this.acknowledged.push(id);
  }

  async otherRuns(...lines: readonly string[]): Promise<void> {
    for (const line of lines) {
      await this.shell.writeLine(line);
      await this.shell.waitFor(/done/);
    }
  }

  async otherWrites(): Promise<void> {
    // File times advance in ticks of up to 10 ms. Within one tick, the store can't tell whether a write came before a deletion.
    await sleep(20);
    const id = `other/${this.#count++}`;
    await this.otherRuns(
      `INSERT INTO durable_actor (id, seq, status, value, writer, changed, steps, state) VALUES ('${id}', 1, 'active', '', '', 0, 0, '{}')`,
    );
    this.acknowledged.push(id);
  }

  /** Reading the files drops this process's locks, so the other one takes itself for the last. */
  async loseLog(): Promise<void> {
    await this.otherRuns("SELECT * FROM durable_schema");
    for (const suffix of ["", "-shm"]) fs.readFileSync(this.file + suffix);
    await this.otherRuns("close");
  }

  assertNothingLost(): void {
    assert.deepEqual(this.lost(), []);
  }

  /** Checks what a crash would leave, and returns the acknowledged writes that it lacks. */
  lost(): readonly string[] {
    const copy = `${this.folder}/copy.db`;
    for (const suffix of ["", "-wal"]) {
      if (fs.existsSync(this.file + suffix)) {
        fs.copyFileSync(this.file + suffix, copy + suffix);
      }
    }
    using database = new DatabaseSync(copy);
    const all = (text: string): unknown[] =>
      database.prepare(text).all().flatMap(Object.values);
    assert.deepEqual(all("PRAGMA integrity_check"), ["ok"]);
    const stored = new Set(all("SELECT id FROM durable_actor"));
    return this.acknowledged.filter((id) => !stored.has(id));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.shell[Symbol.asyncDispose]();
    await this.store[Symbol.asyncDispose]();
    fs.rmSync(this.folder, { recursive: true });
  }
}

function test(name: string, run: (scene: Scene) => Promise<void>): void {
  Deno.test(`SQLite: ${name}`, { ignore: needsLinux() }, async () => {
    await using scene = new Scene();
    await scene.store.open();
    await scene.write();
    await run(scene);
  });
}

const others: Record<string, (scene: Scene) => Promise<void>> = {
  "has only read": () => Promise.resolve(),
  "writes to a new one": (scene) => scene.otherWrites(),
  async "has written and closed"(scene) {
    await scene.otherWrites();
    await scene.otherRuns("close");
  },
  async "has written and crashed"(scene) {
    await scene.otherWrites();
    scene.shell.kill("SIGKILL");
    await scene.shell.status;
  },
};

for (const [what, act] of Object.entries(others)) {
  for (const next of someOf(what, ["writes", "closes"])) {
    test(`a store that ${next} after its log was deleted loses nothing if another process ${what}`, async (scene) => {
      await scene.loseLog();
      assert(!fs.existsSync(`${scene.file}-wal`));
      await act(scene);
      if (next === "writes") await scene.write();
      else await scene.store[Symbol.asyncDispose]();
      if (what === "writes to a new one") await scene.otherWrites();
      scene.assertNothingLost();
    });
  }
}

test("a store notices a deleted log in a folder that has long been unchanged", async (scene) => {
  await sleep(TIMESTAMP_MS + 100);
  await scene.write();
  await scene.loseLog();
  await scene.otherWrites();
  await scene.write();
  scene.assertNothingLost();
});

test("a busy store keeps what it commits while another process deletes its log", async (scene) => {
  const racing: string[][] = [];
  for (let round = 1; round <= 10; round++) {
    const { length: before } = scene.acknowledged;
    let isLost = false;
    const losing = scene.loseLog().finally(() => isLost = true);
    while (!isLost) {
      await scene.write().catch(({ message }) =>
        assert.match(message, /-wal file was deleted/)
      );
    }
    await losing;
    racing.push(scene.acknowledged.slice(before));
    await scene.write();
    assert.equal(scene.store.openWarnings.length, round);
  }
  // Without locks, a write at the very moment of the deletion can be lost, as the manual says. That is rare, even under load.
  const rounds = new Set(
    scene.lost().map((id) => racing.findIndex((ids) => ids.includes(id))),
  );
  assert(!rounds.has(-1) && rounds.size <= 1, `Lost: ${scene.lost()}`);
});

test("a write that is under way when the log is deleted isn't acknowledged", async (scene) => {
  // Its pages spill into the log long before its commit.
  await scene.otherRuns(
    `CREATE TABLE pad (n); CREATE TRIGGER slow AFTER INSERT ON durable_actor BEGIN INSERT INTO pad VALUES (zeroblob(4e6));` +
      `SELECT count(*) FROM (WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c LIMIT 1500000) SELECT n FROM c); END`,
    "close",
  );
  const log = `${scene.file}-wal`, writing = scene.write();
  const untilMs = performance.now() + 60_000;
  while (fs.statSync(log).size < 1e6) assert(performance.now() < untilMs);
  fs.rmSync(log);
  await assert.rejects(writing, /-wal file was deleted/);
});

test("a log that is removed by hand is moved into the file, although another process has that open", async (scene) => {
  await scene.otherWrites();
  fs.rmSync(`${scene.file}-wal`);
  await scene.write();
  scene.assertNothingLost();
});

for (const [what, act] of Object.entries(others).slice(1)) {
  test(`the pages of a deleted log don't overwrite those of a process that ${what}`, async (scene) => {
    await scene.otherRuns("PRAGMA wal_checkpoint(TRUNCATE)", "close");
    await scene.store.append([appendOf("order/only in the log")]);
    fs.readFileSync(scene.file);
    fs.utimesSync(`${scene.file}-wal`, 1, 1);
    for (const suffix of ["-wal", "-shm"]) fs.rmSync(scene.file + suffix);
    await act(scene);
    await scene.write();
    scene.assertNothingLost();
  });
}

test("a removed log is kept for as long as a reader prevents its move into the file", async (scene) => {
  await scene.otherRuns("BEGIN; SELECT * FROM durable_schema");
  await scene.write();
  // The store's own partial checkpoint then makes the file look newer than the log.
  fs.utimesSync(`${scene.file}-wal`, 1, 1);
  fs.utimesSync(scene.file, 1, 1);
  fs.rmSync(`${scene.file}-wal`);
  await assert.rejects(scene.write(), /database is locked/);
  await scene.otherRuns("COMMIT");
  await scene.write();
  scene.assertNothingLost();
});

test("two stores of a process fail until both have left the deleted log", async (scene) => {
  await using second = new SqliteStore(scene.file);
  await second.open();
  await scene.loseLog();
  await assert.rejects(scene.write(), /Cannot use the SQLite file/);
  await scene.write(second);
  await scene.write();
  scene.assertNothingLost();
});

for (const kept of [[], ["a.db-wal"], ["a.db-shm", "a.db-wal"]]) {
  test(`a store whose files are deleted except [${kept}] fails, and creates no empty ones`, async (scene) => {
    for (const name of fs.readdirSync(scene.folder)) {
      if (!kept.includes(name)) fs.rmSync(`${scene.folder}/${name}`);
    }
    await assert.rejects(scene.write(), /deleted or replaced while in use/);
    assert.deepEqual(fs.readdirSync(scene.folder).sort(), kept);
  });
}

test("a store whose file is replaced fails, and leaves the new one alone", async (scene) => {
  fs.writeFileSync(`${scene.folder}/backup`, "backup");
  fs.renameSync(`${scene.folder}/backup`, scene.file);
  await assert.rejects(scene.write(), /deleted or replaced while in use/);
  await scene.store[Symbol.asyncDispose]();
  assert.equal(fs.readFileSync(scene.file, "utf8"), "backup");
});

test("a store whose folder is renamed goes on", async (scene) => {
  fs.renameSync(scene.folder, `${scene.folder}-old`);
  await scene.write()
    .finally(() => fs.renameSync(`${scene.folder}-old`, scene.folder));
  scene.assertNothingLost();
});

test("a node whose files are deleted stops without waiting for its store", async ({ file, store }) => {
  const drain_ms = 60_000, lost: string[] = [];
  const node = await startNode(
    { topologies: {}, drain_ms, durable: { store } },
    undefined,
    (event) => event.type === "state_lost" && lost.push(event.actor),
  );
  const room = createMachine({
    context: { count: 0 },
    invoke: { src: fromCallback(() => {}) },
    on: {
      add: { actions: assign(({ context }) => ({ count: context.count + 1 })) },
    },
  });
  node.host("durable", room);
  node.host("saved", room, { store: { everyMs: 60_000 } });
  for (const type of ["durable", "saved", "saved"]) {
    await node.actor(type, "1").ask({ type: "add" }, { timeoutMs: 60_000 });
  }
  for (const suffix of ["", "-wal", "-shm"]) fs.rmSync(file + suffix);
  const sinceMs = performance.now();
  await node.stop();
  assert(performance.now() - sinceMs < drain_ms / 2);
  assert.match(`${lost}`, /^saved/);
});

for (const type of ["durable", "saved"]) {
  test(`a node whose file is deleted reports an event for a ${type} actor as dropped, and stops without waiting for it`, async ({ file, store }) => {
    const drops: string[] = [];
    const node = await startNode(
      { topologies: {}, drain_ms: 60_000, durable: { store } },
      undefined,
      (event) => event.type === "message_dropped" && drops.push(event.reason),
    );
    const room = createMachine({ on: { add: { actions: () => {} } } });
    node.host("durable", room);
    node.host("saved", room, { store: { everyMs: 60_000 } });
    await node.actor(type, "1").ask({ type: "add" }, { timeoutMs: 60_000 });
    fs.rmSync(file);
    node.actor(type, "2").send({ type: "add" });
    await node.stop();
    // With a wait, the event's own time limit would come first.
    assert.deepEqual(drops, ["closed"]);
  });
}

test("a node warns when its store has reopened the file", async (scene) => {
  await using node = await startNode({
    topologies: {},
    warnings: false,
    durable: { store: scene.store },
  });
  const messages: string[] = [];
  node.events.subscribe((event) => {
    if (event.type === "store_warning") messages.push(event.message);
  });
  await scene.loseLog();
  await eventually(async () =>
    assert.match(await `${messages}`, /^Reopened .* to copy them/)
  );
  assert.equal(messages.length, 1);
});

test("a store warns of foreign tables", async (scene) => {
  assert.deepEqual(scene.store.openWarnings, []);
  await scene.store[Symbol.asyncDispose]();
  await scene.otherRuns(
    "ANALYZE; CREATE TABLE _litestream_seq (n); CREATE TABLE visit (n)",
    "close",
  );
  await scene.store.open();
  assert.match(`${scene.store.openWarnings}`, /such as "visit"/);
});

test("a node that has read a corrupt page isn't ready, although its lease is on an intact one", async ({ store, file }) => {
  await store[Symbol.asyncDispose]();
  const database = new DatabaseSync(file);
  const { at } = database.prepare(
    "SELECT (rootpage - 1) * page_size AS at FROM sqlite_master, pragma_page_size WHERE name = 'durable_history'",
  ).get()!;
  database.close();
  fs.writeFileSync(
    file,
    fs.readFileSync(file).fill(255, Number(at), Number(at) + 100),
  );
  await using node = await startNode({
    topologies: {},
    warnings: false,
    durable: { store },
  });
  assert(node.health().isReady);
  await assert.rejects(
    store.history("order/0", { limit: 1 }),
    /malformed.*restore a backup/,
  );
  await eventually(async () =>
    assert.deepEqual(await node.health().blockers, ["durable/store"])
  );
});

Deno.test("SQLite: a folder isn't watched without the permission of Deno", {
  permissions: "none",
}, () => {
  assert.equal(FolderWatch.around(import.meta.filename!), undefined);
});
