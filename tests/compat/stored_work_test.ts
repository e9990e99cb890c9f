import assert from "node:assert/strict";
import type { NodeEvent } from "rookery";
import { eventually } from "../support/eventually.ts";
import { storeAt, testDatabases } from "./databases.ts";
import { crashedAtMs, dayMs, minuteMs } from "./stored/bank.ts";
import {
  hostSheds,
  type JobType,
  type Mill,
  Sack,
  startMill,
} from "./stored/work/mill.ts";

testDatabases("stored/work", async (t, source, before, hasDigests) => {
  const runs = new Runs();
  {
    const events: NodeEvent[] = [];
    await using node = await startMill(
      source,
      crashedAtMs + 5 * minuteMs,
      runs.work,
      (event) => events.push(event),
    );
    await checkLimits(t, node, runs, before);
    await checkSilos(t, node, source, hasDigests);
    await checkInboxes(t, node, events);
    await t.step(
      "no work starts before its rate or its pause allows it",
      async () => {
        // The dispatcher has been at the rates when it starts this one.
        await node.actor("ratedByKey", "b1").create("ratedByKey b1");
        await expectJobs(node, "ratedByKey", "ground", ["a1", "b1"]);
        assert.deepEqual(
          [runs.of("rated"), runs.of("ratedByKey"), runs.of("retried")],
          [[], ["b1"], []],
        );
      },
    );
  }
  await using node = await startMill(
    source,
    crashedAtMs + 3 * dayMs,
    runs.work,
    () => {},
  );
  await checkDaysLater(t, node, runs, before);
});

/** Work that runs on today's code. That of `limited` lasts until `finish`. */
class Runs {
  readonly effectIds = new Map<string, string>();
  readonly #labels: string[] = [];
  readonly #finishers = new Map<string, (result: string) => void>();

  work = (label: string, effectId: string): Promise<string> => {
    this.#labels.push(label);
    this.effectIds.set(label, effectId);
    if (label === "retried a2") return Promise.reject(new Error("No wind"));
    return label.startsWith("limited")
      ? new Promise((resolve) => this.#finishers.set(label, resolve))
      : Promise.resolve("flour");
  };

  finish(key: string): void {
    this.#finishers.get(`limited ${key}`)!("flour");
  }

  /** The keys of the jobs that have started, once for each start, sorted. */
  of(type: JobType): string[] {
    return this.#labels.filter((label) => label.startsWith(`${type} `))
      .map((label) => label.slice(-2)).sort();
  }
}

async function checkLimits(
  t: Deno.TestContext,
  node: Mill,
  runs: Runs,
  before: Readonly<Record<string, string>>,
): Promise<void> {
  const expectStarted = (...keys: string[]) =>
    eventually(() =>
      Promise.resolve(assert.deepEqual(runs.of("limited"), keys))
    );

  await t.step(
    "work that ran under a limit continues first, with its effect id",
    async () => {
      await expectStarted("a1", "b1");
      for (const label of ["limited a1", "limited b1"]) {
        assert.equal(runs.effectIds.get(label), before[label]);
      }
    },
  );

  await t.step("work that waited keeps its key and its place", async () => {
    runs.finish("b1");
    await expectStarted("a1", "b1", "b2");
    runs.finish("a1");
    await expectStarted("a1", "a3", "b1", "b2");
    runs.finish("a3");
    await expectStarted("a1", "a2", "a3", "b1", "b2");
    runs.finish("a2");
    runs.finish("b2");
    await expectJobs(node, "limited", "ground", ["a1", "a2", "a3", "b1", "b2"]);
  });
}

async function checkSilos(
  t: Deno.TestContext,
  node: Mill,
  source: string,
  hasDigests: boolean,
): Promise<void> {
  await t.step("fields find their actors", async () => {
    for (
      const [where, keys] of [
        [{ name: "ü'🐦" }, ["north"]],
        [{ name: "1" }, ["south"]],
        [{ floor: 1, isDry: true, note: null }, ["north"]],
        [{ floor: -2.5, isDry: false, note: "" }, ["south"]],
        [{ name: null }, ["parked", "scheduled", "sender", "watched"]],
      ] as const
    ) {
      const { actors } = await node.list("silo", { where });
      assert.deepEqual(actors.map(({ key }) => key), keys);
    }
  });

  await t.step(
    "contexts and kept replies have instances of their class",
    async () => {
      await expectSacks(node, "silo", "north", [1]);
      for (const kilos of [1, 40]) {
        const retry = (sack: Sack) =>
          node.actor("silo", "south")
            .ask({ type: "weigh", sack }, { id: `sack ${kilos}` });
        if (hasDigests) {
          await assert.rejects(retry(new Sack(0)), { code: "reused" });
        }
        const answer = await retry(new Sack(hasDigests ? kilos : 0));
        assert.deepEqual(answer, new Sack(kilos));
      }
    },
  );

  await t.step("schedules keep their zone, event and next time", async () => {
    assert.deepEqual(await node.actor("silo", "scheduled").schedules(), [
      {
        name: "daily",
        cron: "0 12 * * *",
        zone: "Asia/Tokyo",
        event: fill(1),
        nextAtMs: Date.UTC(2026, 0, 15, 3),
      },
      {
        name: "yearly",
        cron: "0 0 1 1 *",
        zone: "UTC",
        event: fill(2),
        nextAtMs: Date.UTC(2027, 0, 1),
      },
    ]);
  });

  await t.step(
    "emitted events are still kept and numbered for a listener",
    async () => {
      await node.actor("silo", "watched").ask(fill(3));
      await using store = storeAt(source);
      await store.open();
      // A listener on a node of the release reads these fields.
      const { emitted } =
        JSON.parse((await store.load("silo/watched"))!.state).bookkeeping;
      assert.equal(emitted.last, 3);
      assert.match(emitted.events.at(-1)[1], /3000/);
    },
  );
}

async function checkInboxes(
  t: Deno.TestContext,
  node: Mill,
  events: readonly NodeEvent[],
): Promise<void> {
  await t.step(
    "enqueued events arrive in order, and an ignored one is reported",
    async () => {
      hostSheds(node);
      await expectSacks(node, "shed", "1", [1, 2]);
      const dropped = events.filter(({ type }) => type === "message_dropped");
      assert.equal(dropped.length, 1);
      assert.match(JSON.stringify(dropped), /ignored/);
    },
  );

  await t.step("events for a parked actor wait for its retry", async () => {
    const parked = node.actor("silo", "parked");
    await assert.rejects(parked.ask(fill(9)), { code: "parked" });
    await parked.retry();
    await expectSacks(node, "silo", "parked", [1, 2]);
  });
}

async function checkDaysLater(
  t: Deno.TestContext,
  node: Mill,
  runs: Runs,
  before: Readonly<Record<string, string>>,
): Promise<void> {
  await t.step("days later, rates let the next in line start", async () => {
    await expectJobs(node, "rated", "ground", ["a1", "a2", "a4", "a5"]);
    await expectJobs(node, "ratedByKey", "ground", ["a1", "a2", "b1"]);
    assert.deepEqual(
      [runs.of("rated"), runs.of("ratedByKey")],
      [["a4", "a5"], ["a2", "b1"]],
    );
  });

  await t.step(
    "the second attempt has the effect id of the first, and is the last",
    async () => {
      await expectJobs(node, "retried", "ground", ["a1"]);
      await expectJobs(node, "retried", "failed", ["a2"]);
      assert.deepEqual(runs.of("retried"), ["a1", "a2"]);
      for (const label of ["retried a1", "retried a2"]) {
        assert.equal(runs.effectIds.get(label), before[label]);
      }
    },
  );

  await t.step(
    "missed occurrences become one event, and a timer has its class",
    async () => {
      await expectSacks(node, "silo", "scheduled", [1]);
      await expectSacks(node, "silo", "north", [1, 2]);
      const [daily] = await node.actor("silo", "scheduled").schedules();
      assert.equal(daily!.nextAtMs, Date.UTC(2026, 0, 18, 3));
    },
  );
}

function fill(kilos: number): { type: "fill"; sack: Sack } {
  return { type: "fill", sack: new Sack(kilos) };
}

function expectJobs(
  node: Mill,
  type: JobType,
  state: "ground" | "failed",
  keys: readonly string[],
): Promise<void> {
  return eventually(async () => {
    const { actors } = await node.list(type, { state });
    assert.deepEqual(actors.map(({ key }) => key), keys);
  });
}

function expectSacks(
  node: Mill,
  type: "silo" | "shed",
  key: string,
  kilos: readonly number[],
): Promise<void> {
  return eventually(async () => {
    const { context } = await node.actor(type, key).snapshot();
    assert.deepEqual(context.sacks, kilos.map((one) => new Sack(one)));
  });
}
