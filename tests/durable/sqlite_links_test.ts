/**
 * SQLite stores behind symbolic links. Deno refuses a path with one.
 *
 * @module
 */
import assert from "node:assert/strict";
import fs from "node:fs";
import { relative } from "node:path";
import { SqliteStore } from "rookery/durable";
import { SqliteConnection } from "../../src/durable/store/copy/sqlite_connection.ts";
import { isWindows, lacks } from "../support/system.ts";
import { appendOf } from "./append_of.ts";

/** Windows lets only administrators create them. */
const ignore = lacks("symbolic links", !isWindows);

/** A folder with `volume`, and links into it. */
function links() {
  const path = Deno.realPathSync(Deno.makeTempDirSync());
  fs.mkdirSync(`${path}/volume/deep`, { recursive: true });
  for (
    const [name, target] of Object.entries({
      data: "volume",
      deep: `${path}/volume/deep`,
      "file.db": "volume/a.db",
      "chain.db": "file.db",
      "volume/deep/up.db": "../a.db",
      "through.db": "deep/../a.db",
      "circle.db": "circle.db",
      "lost.db": "nowhere/a.db",
    })
  ) fs.symlinkSync(target, `${path}/${name}`);
  return { path, [Symbol.dispose]: () => fs.rmSync(path, { recursive: true }) };
}

for (
  const name of [
    "/data/a.db",
    "/file.db",
    "/chain.db",
    "/deep/up.db",
    "/through.db",
    "file:/data/a.db?mode=rwc",
    "file:///data/%61.db",
  ]
) {
  Deno.test(
    `a SQLite store is created and reopened as ${name}`,
    { ignore },
    async () => {
      using folder = links();
      const linked = name.replace(
        /^(file:(\/\/)?)?/,
        (start) => start + folder.path,
      );
      {
        await using store = new SqliteStore(linked);
        await store.open();
        assert.deepEqual(await store.append([appendOf("order/1")]), [true]);
      }
      for (const file of [linked, `${folder.path}/volume/a.db`]) {
        await using store = new SqliteStore(file);
        await store.open();
        assert.equal((await store.load("order/1"))?.seq, 1, file);
      }
    },
  );
}

Deno.test(
  "a copy reads a SQLite store through a link",
  { ignore },
  async () => {
    using folder = links();
    {
      await using store = new SqliteStore(`${folder.path}/volume/a.db`);
      await store.open();
      await store.append([appendOf("order/1")]);
    }
    await using connection = new SqliteConnection(
      `${folder.path}/chain.db`,
      true,
    );
    const rows = await connection.query("SELECT id FROM durable_actor");
    assert.deepEqual(rows.map(({ id }) => id), ["order/1"]);
  },
);

Deno.test(
  "links that lead nowhere, and a URI that forbids a new file, create no store",
  { ignore },
  async () => {
    using folder = links();
    const { path } = folder;
    const files = () =>
      [path, `${path}/volume`].map((it) => fs.readdirSync(it));
    const before = files();
    for (
      const file of [
        `${path}/circle.db`,
        `${path}/lost.db`,
        `file:${path}/volume/a.db?mode=rw`,
        `file:${path}/data/a.db?mode=rw`,
      ]
    ) {
      await using store = new SqliteStore(file);
      await assert.rejects(
        store.open(),
        /unable to open.*Check that the folder/,
        file,
      );
    }
    assert.deepEqual(files(), before);
  },
);

Deno.test(
  "a URI with a host is not taken for a relative path",
  { ignore },
  async () => {
    using folder = links();
    // One slash is missing, so SQLite reads the first part of the path as a host.
    const file = `file://${relative(".", folder.path)}/a.db`;
    await using store = new SqliteStore(file);
    await assert.rejects(store.open(), /invalid uri authority/);
    assert(!fs.existsSync(`${folder.path}/a.db`));
  },
);
