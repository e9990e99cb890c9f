import assert from "node:assert/strict";
import type { NodeEvent } from "rookery";
import { alarmsIn, testDatabases } from "./databases.ts";
import { crashedAtMs, minuteMs, unusual } from "./stored/bank.ts";
import {
  serveStudio,
  startStudio,
  type Studio,
  types,
} from "./stored/saved/studio.ts";

const patient = { timeoutMs: 60_000 };

testDatabases("stored/saved", async (t, source, requests) => {
  for (const [at, type] of types.entries()) {
    const events: NodeEvent[] = [];
    const startAfter = (minutes: number): Promise<Studio> =>
      startStudio(
        source,
        type,
        crashedAtMs + (minutes + at) * minuteMs,
        () => Promise.resolve("printed anew"),
        (event) => events.push(event),
      );
    await using stack = new AsyncDisposableStack();
    let node = stack.use(await startAfter(5));
    const board = (key: string) => node.actor(type, key);
    const notesOf = async (key: string) =>
      (await board(key).snapshot(patient)).context.notes;
    const reaches = (key: string, state: string) =>
      board(key).waitFor(({ value }) => value === state, patient);
    const vote = (id: string) =>
      board("voted").ask({ type: "vote" }, { id, ...patient });

    await t.step(`${type}: lists have the saves and their fields`, async () => {
      const { actors } = await node.list(type, { fields: true });
      const listed = new Map(actors.map((actor) => [actor.key, actor]));
      assert.equal(
        [...listed.keys()].sort().join(" "),
        "closed locked overdue printing unusual visited voted waiting",
      );
      assert.deepEqual(listed.get("unusual")!.fields, { notes: 1 });
      assert.equal(listed.get("closed")!.status, "done");
    });

    await t.step(`${type}: states are whole, or stay deleted`, async () => {
      assert.deepEqual(await notesOf("unusual"), [unusual]);
      assert.deepEqual(await notesOf("deleted"), []);
      assert.equal((await board("closed").snapshot(patient)).value, "closed");
    });

    await t.step(`${type}: a child goes on, and ids deduplicate`, async () => {
      assert.deepEqual([await vote("first"), await vote("third")], [1, 3]);
    });

    await t.step(`${type}: a client's retry counts once`, async () => {
      await board("visited").snapshot(patient);
      const [url, init] = JSON.parse(requests[type]!);
      const response = await serveStudio(node)(new Request(url, init));
      const text = await response.text();
      assert(response.ok && !text.includes("error"), text);
      assert.deepEqual(await notesOf("visited"), ["from a client"]);
    });

    await t.step(`${type}: timers and interrupted work go on`, async () => {
      await reaches("overdue", "unlocked");
      assert.equal((await board("locked").snapshot(patient)).value, "locked");
      await reaches("printing", "printed");
      assert.deepEqual(await notesOf("printing"), ["printed anew"]);
    });

    await t.step(`${type}: a reply in the state can be called`, async () => {
      await board("waiting").ask({ type: "release" }, patient);
      assert.deepEqual(await notesOf("waiting"), ["released"]);
    });

    await t.step(`${type}: those who were present leave`, async () => {
      await board("visited").waitFor(
        ({ context }) => context.present.length === 0,
        patient,
      );
    });

    await t.step(`${type}: new saves replace the old ones`, async () => {
      for (const key of ["unusual", "deleted"]) {
        await board(key).ask({ type: "add", note: "new" }, patient);
      }
      await node.stop();
      node = stack.use(await startAfter(65));
      assert.deepEqual(await notesOf("unusual"), [unusual, "new"]);
      assert.deepEqual(await notesOf("deleted"), ["new"]);
      assert.deepEqual([await vote("second"), await vote("fourth")], [2, 4]);
      await reaches("locked", "unlocked");
    });

    await t.step(`${type}: the node reports no failure`, () => {
      const alarms = /^(store_(rewound|failed)|state_warning|actor_crashed)/;
      assert.deepEqual(alarmsIn(events, alarms), []);
    });
  }
});
