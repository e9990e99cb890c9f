// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { driverCommand, RookeryNode } from "../support/beam/rookery_node.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { segment } from "../support/netns.ts";
import { PostgresServer } from "../support/postgres.ts";
import { someOf } from "../support/sim_scenario.ts";

const everyMs = 500;

/** For the writes of a save, and for the way of an answer to this test, on a busy machine. */
const slackMs = 2_500;

const keys = Array.from({ length: 18 }, (_, key) => `${key}`);
const command = driverCommand("-A");

/** The gate has the kill, and one of these faults. tests/keyed/saved simulates them all. */
const faults = someOf("saved hosts", ["pause", "split", "outage"]);

/** Writes notes to all boards, and knows which ones were acknowledged, and when. */
class Writers {
  /** The nodes that get the calls. */
  nodes: readonly RookeryNode[] = [];
  #last = 0;
  #acknowledged: { key: string; note: number; atMs: number }[] = [];

  /** Resolves to whether the note was acknowledged. A call may fail during a fault, and so may the node that makes it. */
  async write(
    via: RookeryNode,
    key: string,
    timeoutMs: number,
  ): Promise<boolean> {
    const note = ++this.#last;
    const isDone = await via.run(
      ({ node }, key, note, timeoutMs) =>
        node.actor("board", key).ask({ type: "note", note }, { timeoutMs })
          .then(() => true, () => false),
      key,
      note,
      timeoutMs,
    ).catch(() => false);
    if (isDone) this.#acknowledged.push({ key, note, atMs: Date.now() });
    return isDone;
  }

  /** Returns the acknowledged notes that no board has after `fault`, with their times. */
  async during(fault: () => Promise<void>) {
    this.#acknowledged = [];
    const acknowledged = this.#acknowledged;
    let isOn = true;
    const writing = keys.map(async (key) => {
      while (isOn) {
        await this.write(
          this.nodes[this.#last % this.nodes.length]!,
          key,
          2_000,
        );
        await sleep(400);
      }
    });
    try {
      await sleep(everyMs + slackMs + 1_000);
      await fault();
      const overAtMs = Date.now() + 1_000;
      await eventually(async () => {
        const later = acknowledged.filter(({ atMs }) => atMs > overAtMs);
        assert.equal(new Set(later.map(({ key }) => key)).size, keys.length);
        await this.boards();
      });
    } finally {
      isOn = false;
      await Promise.all(writing);
    }
    const boards = await this.boards();
    for (const notes of boards) assert.equal(new Set(notes).size, notes.length);
    return acknowledged.filter(({ key, note }) =>
      !boards[+key]!.includes(note)
    );
  }

  boards(): Promise<number[][]> {
    return this.nodes[0]!.run(
      ({ node }, keys) =>
        Promise.all(keys.map(async (key) => {
          const board: any = await node.actor("board", key).snapshot();
          return board.context.notes;
        })),
      keys,
    );
  }
}

Deno.test("three processes that save boards in PostgreSQL", {
  ignore: needs("ip", "postgres"),
}, async (t) => {
  await using database = await PostgresServer.start();
  await using lan = await segment(3);
  await using stack = new AsyncDisposableStack();
  const store = await database.newSchema(database.folder);
  const writers = new Writers(), all: RookeryNode[] = [];
  async function start(at: number): Promise<RookeryNode> {
    const connect = writers.nodes.map(({ node }) => node);
    const node = stack.use(
      await RookeryNode.start(lan.host(at), {
        ...{ command, name: `n${all.length}`, distribution: { connect } },
        // A busy machine must not end a lease.
        durable: { store, lease_ms: 10_000 },
      }),
    );
    all.push(node);
    await node.run(({ node, actors }, everyMs) => {
      node.host("board", actors.notesMachine, { store: { everyMs } });
    }, everyMs);
    await eventually(async () =>
      assert.ok(await node.run(({ node }) => node.health().isReady))
    );
    writers.nodes = [...writers.nodes, node];
    return node;
  }
  const without = (node: RookeryNode) =>
    writers.nodes = writers.nodes.filter((other) => other !== node);
  const meshed = (others = 2) =>
    eventually(async () => {
      for (const each of writers.nodes) {
        assert.equal(await each.run(({ node }) => node.nodes().length), others);
      }
    });
  const reported = (key: string, sinceMs: number) =>
    all.flatMap(({ events }) => events).some(({ type, actor, atMs }: any) =>
      type === "state_lost" && atMs >= sinceMs &&
      [`board/${key}`, "board/*"].includes(actor)
    );
  /** `fault` returns the periods in which acknowledged notes may be lost. Each such loss must be reported. */
  async function losesLittle(fault: () => Promise<[number, number][]>) {
    let periods: [number, number][] = [];
    const lost = await writers.during(async () => {
      periods = await fault();
    });
    const wrong = lost.filter(({ key, atMs }) =>
      !periods.some(([fromMs, untilMs]) => atMs >= fromMs && atMs <= untilMs) ||
      !reported(key, periods[0]![0] + everyMs + slackMs)
    );
    assert.deepEqual(wrong, [], `Losses may be in ${JSON.stringify(periods)}`);
  }
  const [killed, paused] = [await start(0), await start(1), await start(2)];

  await t.step(
    "lose only the last changes in kill -9, and report that",
    () =>
      losesLittle(async () => {
        const atMs = Date.now();
        without(killed);
        await killed.kill();
        await meshed(1);
        await start(0);
        return [[atMs - everyMs - slackMs, atMs + slackMs]];
      }),
  );

  if (faults.includes("pause")) {
    await t.step(
      "lose nothing that a node acknowledges after a pause of 15 s",
      () =>
        losesLittle(async () => {
          const atMs = Date.now(), before = writers.nodes;
          without(paused);
          // Calls that wait for this node would keep their keys from being written to.
          await sleep(300);
          paused.process.kill("SIGSTOP");
          await sleep(15_000);
          // On a busy machine, the others take longer.
          await eventually(() => {
            const isRevoked = all.flatMap(({ events }) => events).some((
              it: any,
            ) => it.type === "lease_revoked" && it.node === paused.node);
            return Promise.resolve(assert.ok(isRevoked));
          });
          // These calls wait in the paused process, and reach its old copies before it hears from anyone.
          const queued = keys.map((key) => writers.write(paused, key, 30_000));
          await sleep(300);
          paused.process.kill("SIGCONT");
          writers.nodes = before;
          await paused.waitFor("lease_lost");
          await meshed();
          assert.ok((await Promise.all(queued)).includes(true));
          return [[atMs - everyMs - slackMs, atMs + 300 + slackMs]];
        }),
    );
  }

  if (faults.includes("split")) {
    await t.step("lose nothing in a split", async () => {
      const lost = await writers.during(async () => {
        await lan.host(2).interfaceDown();
        await sleep(12_000);
        await lan.host(2).interfaceUp();
        await meshed();
      });
      assert.deepEqual(lost, []);
    });
  }

  if (faults.includes("outage")) {
    await t.step("lose nothing in a restart of the database", async () => {
      const lost = await writers.during(async () => {
        await database.stop();
        await sleep(3_000);
        await database.resume();
      });
      assert.deepEqual(lost, []);
    });
  }

  await t.step("have everything after all have stopped", async () => {
    const before = await writers.boards();
    await Promise.all(
      writers.nodes.map((each) => each.run(({ node }) => node.stop())),
    );
    writers.nodes = [];
    await start(0);
    assert.deepEqual(await writers.boards(), before);
  });
});
