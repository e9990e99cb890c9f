/**
 * What the stores of `rookery/durable` do for logs. Each test gets two stores on one database, with the leases `a` and `b`.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  ENDLESS,
  PAGE_CHARS,
  STEPS_PREFIX,
} from "../../src/durable/format/logs.ts";
import { DataRefused } from "../../src/durable/store/append_rows.ts";
import type { LogStore } from "../../src/durable/store/abilities.ts";
import type { DurableStore } from "../../src/ports/store.ts";

type Store = Required<DurableStore> & LogStore;

const id = "chat/1";
const odd = `Zoë 🐦 '"\\ \\u0000 ? $1 % durable_actor`;
const row = {
  id,
  state: "{}",
  value: "",
  dueAtMs: null,
  writer: "",
  steps: [],
};

/** A step of the actor under the lease `a`, which holds it afterwards. */
async function step(store: Store, logs?: object, more: object = {}) {
  const seq = (await store.load(id))?.seq ?? 0;
  const commit = { lease: "a", stamp: `a ${seq}`, claims: true, logs, ...more };
  const append = { ...row, seq, status: "active", commit, ...more } as const;
  return (await store.append([append]))[0];
}

function adding(bodies: string[], name = "log", keep = ENDLESS) {
  return { writes: [{ name, bodies, keep }] };
}

/** As the command of any release does it. */
async function remove(store: Store) {
  const { seq } = (await store.load(id))!;
  await store.append([{ ...row, seq, status: "deleted", commit: undefined }]);
}

function batchOf(bodies: string[], more: object = {}) {
  const pipe = { lease: "a", generation: 1, offset: 0, continues: false };
  return { id, name: "log", bodies, keep: ENDLESS, ...pipe, ...more };
}

async function pipe(store: Store, bodies: string[], more?: object) {
  return (await store.writeLogs([batchOf(bodies, more)]))[0];
}

function queryOf(more: object = {}) {
  const all = { after: 0, before: ENDLESS, tail: ENDLESS, limit: 1_000 };
  return { id, name: "log", ...all, ...more };
}

/** The entries as `n=body`. */
async function read(store: Store, more?: object) {
  const [page] = await store.readLogs([queryOf(more)]);
  return page!.bodies.map((body, at) => `${page!.from + at}=${body}`).join(" ");
}

function running(change: object) {
  return { writes: [], runs: [{ name: "log", ...change }] };
}

/** The latest run, without undefined fields. */
async function runOf(store: Store) {
  const [page] = await store.readLogs([queryOf({ withRun: true })]);
  return JSON.parse(JSON.stringify(page!.run));
}

export const logTests: Record<
  string,
  (one: Store, other: Store) => Promise<void>
> = {
  async "log entries are stored with an accepted append only"(one, other) {
    assert.equal(await read(other), "");
    assert.equal(await step(one, adding(["a", "b"])), true);
    assert.equal(await step(one, adding(["late"]), { seq: 0 }), false);
    assert.equal(await step(other, adding(["x"]), { lease: "b" }), false);
    await step(one, adding(["c"]));
    await step(one, adding([odd], odd));
    assert.equal(await read(other), "1=a 2=b 3=c");
    assert.equal(await read(other, { name: odd }), `1=${odd}`);
    assert.deepEqual(await other.listLogs(id), [
      { name: odd, first: 1, last: 1, isPiped: false },
      { name: "log", first: 1, last: 3, isPiped: false },
    ]);
  },

  async "logs are read in pages from either end"(one) {
    await step(one, adding([..."abcde"]));
    const ranges = [
      [{ after: 1, limit: 2 }, "bc"],
      [{ after: 1, before: 4 }, "bc"],
      [{ tail: 2 }, "de"],
      [{ tail: 2, before: 4 }, "bc"],
      [{ tail: 9, after: 3 }, "de"],
      [{ tail: 0 }, ""],
      [{ after: 9 }, ""],
      [{ id: "chat/2" }, ""],
    ] as const;
    const pages = await one.readLogs(ranges.map(([range]) => queryOf(range)));
    assert.deepEqual(
      pages.map(({ bodies }) => bodies.join("")),
      ranges.map(([, bodies]) => bodies),
    );
    const large = "x".repeat(PAGE_CHARS * 0.75);
    await step(one, adding([large, large, large]));
    const [page] = await one.readLogs([queryOf({ after: 4 })]);
    assert.deepEqual(page!.bodies, ["e", large, large]);
  },

  async "one call reads only as many pages as its characters allow"(one) {
    const large = "x".repeat(3 * 2 ** 20);
    await step(one, adding([large]));
    const pages = await one.readLogs(Array(5).fill(queryOf()));
    assert.deepEqual(pages.map(({ bodies }) => bodies[0] === large), [
      true,
      true,
      true,
    ]);
  },

  async "a log without a head has lost all that its reader has"(one) {
    assert.deepEqual(await one.readLogs([queryOf({ after: 7 })]), [
      { first: 8, last: 7, start: 0, from: 8, bodies: [] },
    ]);
  },

  async "a log keeps its newest entries"(one) {
    await step(one, adding([..."abc"], "log", 2));
    assert.equal(await read(one), "2=b 3=c");
    await step(one, adding([..."defg"], "log", 3));
    assert.equal(await read(one), "5=e 6=f 7=g");
    await pipe(one, ["a", "b"], { name: "piped", keep: 2 });
    await pipe(one, ["c"], { name: "piped", keep: 2, offset: 2 });
    assert.equal(await read(one, { name: "piped" }), "2=b 3=c");
  },

  async "a pipe empties its log, ignores repeated batches and leaves seq alone"(
    one,
    other,
  ) {
    await step(one);
    const poll = {
      types: [],
      wallMs: 0,
      after: "",
      limit: 1,
      isWatching: true,
    };
    const { cursor } = await other.pollNews({
      ...poll,
      lease: "b",
      cursor: null,
    });
    await pipe(one, ["a"]);
    await pipe(one, ["b"], { offset: 1 });
    await pipe(one, ["a"]);
    assert.deepEqual(
      await pipe(one, ["b"], { offset: 1 }),
      { first: 1, last: 2, start: 1 },
    );
    assert.equal(await read(other), "1=a 2=b");
    const { changed } = await other.pollNews({ ...poll, lease: "b", cursor });
    assert.deepEqual([...new Set(changed)], [id]);
    assert.deepEqual(
      await one.writeLogs([
        batchOf([], { generation: 2 }),
        batchOf(["late"], { offset: 2 }),
        batchOf(["late"]),
        batchOf(["c"], { generation: 2 }),
      ]),
      [
        { first: 3, last: 2, start: 3 },
        "outdated",
        "outdated",
        { first: 3, last: 3, start: 3 },
      ],
    );
    assert.equal(await read(other), "3=c");
    assert.equal((await other.load(id))!.seq, 1);
  },

  async "a batch beyond the end of its log is a gap, and no repetition"(one) {
    await step(one, { writes: [], steps: [`${STEPS_PREFIX}1`] });
    assert.equal(await pipe(one, ["x"], { offset: 1, after: 1 }), "gap");
    await pipe(one, ["a"]);
    assert.equal(await pipe(one, ["x"], { offset: 2, after: 2 }), "gap");
    // All batches of a later pipe are lost.
    const later = { generation: 2, offset: 1, after: 2 };
    assert.equal(await pipe(one, ["x"], later), "gap");
    const results = { name: `${STEPS_PREFIX}1`, continues: true, offset: 1 };
    assert.equal(await pipe(one, ["x"], { ...results, after: 1 }), "gap");
    assert.equal(await read(one), "1=a");

    // Nothing is lost if the log has a later pipe, or the steps have ended.
    await pipe(one, [], { generation: 2 });
    assert.equal(await pipe(one, ["x"], { offset: 1, after: 1 }), "outdated");
    await step(one, { writes: [], steps: [] });
    assert.equal(await pipe(one, ["x"], { ...results, after: 1 }), "outdated");
  },

  async "a late batch doesn't reach an actor that was deleted and created again"(
    one,
  ) {
    await step(one);
    await pipe(one, []);
    await remove(one);
    await step(one);
    assert.equal(await pipe(one, ["late"], { after: 0 }), "gap");
    assert.equal(await read(one), "");
  },

  async "a run empties its log, and only its pipes are taken until it ends"(
    one,
    other,
  ) {
    assert.equal(await runOf(other), null);
    await step(one);
    await pipe(one, ["old"]);
    await step(one, running({ begun: { id: "A" } }));
    assert.deepEqual(await runOf(other), { id: "A", seq: 2 });
    assert.equal(await read(other), "");
    assert.equal(await pipe(one, ["x"], { generation: 2 }), "replaced");
    const ofA = { run: "A", generation: 3 };
    await pipe(one, ["a", "b"], ofA);
    await step(one, running({ ended: "done" }));
    assert.equal(
      await pipe(one, ["x"], { ...ofA, offset: 2, after: 3 }),
      "outdated",
    );
    assert.equal(await pipe(one, [], { ...ofA, generation: 4 }), "outdated");
    assert.deepEqual(await runOf(other), { id: "A", outcome: "done", seq: 3 });
    assert.equal(await read(other), "2=a 3=b");

    await step(one, running({ begun: { id: "B" } }));
    const prior = { id: "A", outcome: "done", start: 2, last: 3 };
    assert.deepEqual(await runOf(other), { id: "B", seq: 4, prior });
    assert.equal(await pipe(one, [], ofA), "outdated");
    await step(one, running({ begun: { id: "C" } }));
    assert.equal((await runOf(other)).prior.outcome, "replaced");
    assert.equal(await pipe(one, [], { run: "B", generation: 5 }), "replaced");
    await step(
      one,
      running({ ended: "failed", begun: { id: "D", outcome: "cancelled" } }),
    );
    assert.deepEqual(await runOf(other), {
      id: "D",
      outcome: "cancelled",
      seq: 6,
      prior: { id: "C", outcome: "failed", start: 4, last: 3 },
    });
    assert.equal(
      await step(one, running({ begun: { id: "E" } }), { seq: 1 }),
      false,
    );
    assert.equal((await runOf(other)).id, "D");
  },

  async "a log takes any pipe again once its run is unrecorded or deleted"(
    one,
    other,
  ) {
    await step(one, running({ ended: "unrecorded" }));
    assert.equal(await runOf(one), null);
    await step(one, running({ begun: { id: "A" } }));
    await pipe(one, ["a"], { run: "A" });
    await step(one, running({ ended: "unrecorded" }));
    await pipe(one, ["b"], { run: "A", offset: 1, after: 1 });
    assert.equal(await read(one), "1=a 2=b");
    await pipe(one, ["c"], { run: "other", generation: 2 });
    assert.equal(await read(one), "3=c");
    assert.equal((await runOf(one)).outcome, "unrecorded");

    await step(one, running({ begun: { id: "B" } }));
    await remove(other);
    await step(one, running({ ended: "done" }));
    await step(one, running({ ended: "unrecorded" }));
    await pipe(one, ["d"], { run: "other", generation: 3 });
    assert.equal(await read(one), "4=d");
    await step(one, running({ begun: { id: "C" } }));
    assert.equal((await runOf(one)).prior.outcome, "deleted");
  },

  async "a run and appended entries refuse each other, with a code"(one) {
    await step(one, adding(["a"]));
    const mixed = { code: "mixed_log" };
    await assert.rejects(step(one, running({ begun: { id: "A" } })), mixed);
    assert.equal(await read(one), "1=a");
    await step(one, running({ name: "piped", begun: { id: "A" } }));
    await assert.rejects(step(one, adding(["x"], "piped")), mixed);
    assert.equal((await one.load(id))!.seq, 2);
  },

  async "only the holder of an actor can pipe"(one, other) {
    assert.equal(await pipe(one, ["no actor"]), "outdated");
    await step(one);
    await pipe(one, ["a"], { generation: 9 });
    assert.equal(await pipe(other, ["x"], { lease: "b" }), "outdated");
    await other.endLease("a");
    const next = { generation: 9, offset: 1 };
    assert.equal(await pipe(one, ["x"], next), "outdated");
    await step(other, undefined, { lease: "b" });
    await pipe(other, ["b"], { lease: "b" });
    assert.equal(await pipe(one, ["x"], { generation: 10 }), "outdated");
    assert.equal(await read(one), "2=b");
  },

  async "a log is either piped or appended to"(one) {
    await step(one, adding(["a"]));
    assert.equal(await pipe(one, ["x"]), "appended");
    await pipe(one, [], { name: "piped" });
    const writes = [...adding(["x"]).writes, ...adding(["x"], "piped").writes];
    await assert.rejects(
      step(one, { writes }),
      (error) => error instanceof DataRefused && /"piped"/.test(error.message),
    );
    assert.equal((await one.load(id))!.seq, 1);
    assert.equal(await read(one), "1=a");
  },

  async "deleting an actor empties its logs, and their numbers grow on"(
    one,
    other,
  ) {
    await step(one, adding(["a", "b"]));
    await pipe(one, ["p"], { name: "piped" });
    await remove(other);
    assert.equal(await read(one), "");
    assert.deepEqual(await one.listLogs(id), []);
    await step(one);
    const late = { name: "piped", offset: 1 };
    assert.equal(await pipe(one, ["x"], late), "outdated");
    await step(one, adding(["q"], "piped"));
    await pipe(one, ["c"]);
    assert.equal(await read(one), "3=c");
    assert.equal(await read(one, { name: "piped" }), "2=q");
  },

  async "the results of steps last as long as their work"(one) {
    const [name, second] = [`${STEPS_PREFIX}1`, `${STEPS_PREFIX}2`];
    const results = { name, continues: true };
    await step(one, adding(["a"]));
    assert.equal(await pipe(one, ["early"], results), "outdated");
    await step(one, { writes: [], steps: [name] });
    await pipe(one, ["a"], results);
    await step(one, { writes: [], steps: [name, second] });
    await pipe(one, ["b"], { ...results, generation: 2 });
    await pipe(one, ["c"], { ...results, name: second });
    assert.equal(await read(one, { name }), "1=a 2=b");
    assert.deepEqual((await one.listLogs(id)).map(({ name }) => name), ["log"]);

    await step(one, { writes: [], steps: [second] });
    const late = { ...results, generation: 3 };
    assert.equal(await pipe(one, ["late"], late), "outdated");
    assert.equal(await read(one, { name }), "");
    assert.equal(await read(one, { name: second }), "1=c");
    assert.equal(await read(one), "1=a");
    await remove(one);
    await step(one);
    assert.equal(await pipe(one, [], { ...late, name: second }), "outdated");
  },
};
