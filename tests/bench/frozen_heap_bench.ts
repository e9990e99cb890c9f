/**
 * Measures the heap of an actor with the 1,000 rows of `board`, with and without `freeze`, and whether a frozen one grows
 * with its edits. The store is a SQLite file, whose memory is outside the heap. Variables:
 *
 * - `KINDS` selects some of `memory`, `saved` and `durable`.
 * - `EDITS` is the number of edits. Default: 30,000.
 *
 * @module
 */
import assert from "node:assert/strict";
import { assign, fromCallback, setup } from "xstate";
import { startNode } from "../../mod.ts";
import { liveMb } from "../support/heap.ts";
import { workloadOf } from "./real/machines.ts";
import { type Row, selected } from "./table.ts";

interface Board {
  readonly rows: readonly { readonly count: number }[];
}

const initial = workloadOf("board").last.context as Board;

const board = setup({
  types: { context: {} as Board },
  actors: { wait: fromCallback(() => {}) },
}).createMachine({
  // Each actor has its own strings and dates, as after a load.
  context: () => structuredClone(initial),
  // Running work keeps a durable actor loaded.
  invoke: { src: "wait" },
  on: {
    edit: {
      actions: assign(({ context: { rows }, event: { count } }) => {
        const at = count * 37 % rows.length;
        return { rows: rows.with(at, { ...rows[at], count }) };
      }),
    },
  },
});

const kinds: Readonly<Record<string, object>> = {
  memory: { store: false },
  saved: { store: { everyMs: 20 } },
  durable: {},
};

const ACTORS = 15;
const patient = { timeoutMs: 120_000 };

export async function run(): Promise<readonly Row[]> {
  const edits = Number(Deno.env.get("EDITS") ?? 30_000), rows: Row[] = [];
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const durable = {
    store: `${folder}/heap.db`,
    lease_ms: 120_000,
    state_bytes_max: 2 ** 22,
  };
  const node = stack.use(
    await startNode({ topologies: {}, warnings: false, durable }),
  );

  async function edit(type: string, key: string, count: number): Promise<void> {
    const actor = node.actor(type, key);
    const { context } = await actor.ask({ type: "edit", count }, patient);
    assert.equal(context.rows[count * 37 % 1_000].count, count);
  }

  /** The first half of the actors doesn't count, since it includes what a node needs only once. */
  async function actorKb(type: string): Promise<number> {
    let beforeKb = 0;
    for (let n = 0; n < 2 * ACTORS; n++) {
      if (n === ACTORS) beforeKb = await settledKb();
      for (const count of [1, 2]) await edit(type, `${n}`, count);
    }
    return (await settledKb() - beforeKb) / ACTORS;
  }

  /** Ten edits at a time, so that a durable actor needs fewer commits. */
  async function editOften(type: string, times: number): Promise<void> {
    for (let count = 0; count < times; count += 10) {
      await Promise.all(
        Array.from({ length: 10 }, (_, n) => edit(type, "0", count + n)),
      );
    }
  }

  for (const kind of selected("KINDS", Object.keys(kinds))) {
    const add = (name: string, value: number, unit = "kB") =>
      rows.push({ name: `heap, ${kind}: ${name}`, value, unit });
    const frozen = `${kind}_frozen`;
    const options = { ...kinds[kind], idleMs: 3_600_000 };
    node.host(kind, board, options);
    node.host(frozen, board, { ...options, freeze: true });
    const plainKb = await actorKb(kind), frozenKb = await actorKb(frozen);
    add("an actor", plainKb);
    add("a frozen actor", frozenKb);
    add("frozen against plain", frozenKb / plainKb, "");
    // V8 compiles meanwhile, and each row is replaced.
    await editOften(frozen, 3_000);
    const beforeKb = await settledKb();
    for (const third of [1, 2, 3]) {
      await editOften(frozen, edits / 3);
      add(
        `growth after ${edits / 3 * third} edits`,
        await settledKb() - beforeKb,
      );
    }
  }
  return rows;
}

/** Lets the saves in the background end first. */
async function settledKb(): Promise<number> {
  await new Promise((resolve) => setTimeout(resolve, 1_000));
  return await liveMb() * 1_000;
}
