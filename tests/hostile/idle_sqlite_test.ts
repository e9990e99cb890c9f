/** A node that is alone on a SQLite file spares it, and still notices other processes. */
import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { backup, DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import { assign, createMachine, fromPromise } from "xstate";
import { startNode } from "rookery";
import { ran } from "../cli/client_world.ts";
import { eventually } from "../support/eventually.ts";

const patiently = { timeoutMs: 60_000 };

async function device(lease_ms: number) {
  const stack = new AsyncDisposableStack(), seen: string[] = [];
  const folder = await Deno.makeTempDir(), store = `${folder}/door.db`;
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const work = fromPromise(() => new Promise(() => seen.push("work")));
  const door = createMachine(
    {
      context: { note: "" },
      invoke: { src: "work" },
      on: { write: { actions: assign({ note: ({ event }) => event.note }) } },
    },
    { actors: { work } },
  );
  const start = async () => {
    const durable = { store, lease_ms };
    const node = stack.use(
      await startNode(
        { topologies: {}, drain_ms: 0, durable },
        undefined,
        ({ type }) => {
          if (/^lease_|rewound/.test(type)) seen.push(type);
        },
      ),
    );
    node.host("door", door);
    return node;
  };
  const node = await start();
  const write = (note: string) =>
    node.actor("door", "1").ask({ type: "write", note }, patiently);
  await write("first");
  const logBytes = (): number => statSync(`${store}-wal`).size;
  return {
    store,
    seen,
    start,
    write,
    logBytes,
    /** Waits until the log has stayed the same for the time of four renewals. */
    rest: () =>
      eventually(async () => {
        const before = logBytes();
        await sleep(2_000);
        assert.equal(logBytes(), before);
      }),
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}

Deno.test("an idle node stops writing, and renews its lease again for a second node", async () => {
  await using door = await device(3_600_000);
  await door.rest();
  using file = new DatabaseSync(door.store, { timeout: 60_000 });
  const { id, renewals } = file.prepare("SELECT * FROM durable_lease").get()!;
  await door.start();
  const current = file.prepare(
    "SELECT renewals FROM durable_lease WHERE id = ?",
  );
  await eventually(async () => {
    await sleep(500);
    assert(Number(current.get(id!)!.renewals) >= Number(renewals) + 4);
  });
  assert.deepEqual(door.seen, ["work"]);
});

Deno.test("durable copy refuses the file of an idle node", async () => {
  await using door = await device(12_000);
  await door.rest();
  const { err } = await ran(
    ["durable", "copy", "--from", door.store, "--to", `${door.store}.copy`],
    () => Promise.reject(new Error("unexpected request")),
  );
  assert.match(err, /is using/);
});

Deno.test("an idle node notices a restored backup", async () => {
  await using door = await device(3_600_000);
  const copy = async (from: string, to: string): Promise<void> => {
    using source = new DatabaseSync(from);
    await backup(source, to);
  };
  await door.rest();
  await copy(door.store, `${door.store}.backup`);
  await door.write("lost");
  await door.rest();
  await copy(`${door.store}.backup`, door.store);
  await eventually(async () => {
    await sleep(100);
    assert(door.seen.includes("store_rewound"));
  });
});

Deno.test("the write-ahead log shrinks after a peak", async () => {
  await using door = await device(5_000);
  using file = new DatabaseSync(door.store, { timeout: 60_000 });
  {
    // A reader, such as a backup, keeps the log from starting over.
    using reader = new DatabaseSync(door.store, { timeout: 60_000 });
    reader.exec("BEGIN; SELECT * FROM durable_lease");
    file.exec("CREATE TABLE peak AS SELECT zeroblob(20000000)");
    assert(door.logBytes() > 2e7);
  }
  await eventually(async () => {
    await sleep(100);
    assert(door.logBytes() <= 8 * 1_048_576);
  });
});
