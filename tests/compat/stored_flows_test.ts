import assert from "node:assert/strict";
import { eventually } from "../support/eventually.ts";
import { testDatabases } from "./databases.ts";
import { crashedAtMs, dayMs, minuteMs, unusual } from "./stored/bank.ts";
import { hostBarrels, type Port, startPort } from "./stored/flows/port.ts";

const patient = { timeoutMs: 60_000 };

testDatabases("stored/flows", async (t, source, before) => {
  const runs: [label: string, id: string][] = [];
  function work(label: string, id: string): Promise<unknown> {
    if (id) runs.push([label, id]);
    if (label === "doomed pay") return Promise.reject(new Error("Still none"));
    return Promise.resolve(label.endsWith("signal 2") ? null : `new ${label}`);
  }
  const labels = () => runs.map(([label]) => label).sort();

  {
    await using node = await startPort(
      source,
      crashedAtMs + 5 * minuteMs,
      work,
    );
    await checkSteps(t, node);
    await checkLogs(t, node);
    await checkChildren(t, node);
    await t.step("a step waits for the end of its pause", () => {
      assert.deepEqual(
        labels().filter((label) => /^(paused|doomed)/.test(label)),
        [],
      );
    });
  }
  await using node = await startPort(source, crashedAtMs + 3 * dayMs, work);
  await t.step(
    "days later, the second attempt of a step is its last",
    async () => {
      assert.deepEqual(
        await node.actor("patientTrip", "paused").result(patient),
        [
          "old paused book",
          "new paused pay",
          "new paused mail",
        ],
      );
      await eventually(async () => {
        const waiting = await node.actor("patientTrip", "doomed").waiting();
        assert.equal(waiting.for, "operator");
      });
    },
  );
  await t.step(
    "only unfinished steps ran, once each, and with their ids",
    () => {
      const again = [
        ...["first book", "caught refund", "settled mail", "doomed pay"],
        ...resumed.map((key) => `${key} pay`),
      ];
      const fresh = [
        "first pay",
        "first mail",
        ...resumed.map((key) => `${key} mail`),
      ];
      assert.deepEqual(labels(), [...again, ...fresh].sort());
      const ids = new Map(runs);
      for (const label of again) {
        assert.equal(ids.get(label), before[label], label);
      }
      const all = [
        ...Object.values(before),
        ...fresh.map((one) => ids.get(one)),
      ];
      assert.equal(new Set(all).size, all.length);
    },
  );
});

/** The functions that go on with `pay`. */
const resumed = ["middle", "parallel", "invoked", "child", "parked", "paused"];

async function checkSteps(t: Deno.TestContext, node: Port): Promise<void> {
  const outputs = {
    finished: ["old finished book", "old finished pay", "old finished mail"],
    first: ["new first book", "new first pay", "new first mail"],
    middle: [unusual, "new middle pay", "new middle mail"],
    caught: ["RangeError: No money", "new caught refund"],
    parallel: [
      "old parallel book",
      "new parallel pay",
      "old parallel insure",
      "new parallel mail",
    ],
    settled: ["fulfilled", "rejected", "new settled mail"],
  };
  await t.step(
    "functions continue without a caller, with their stored results and errors",
    async () => {
      await eventually(async () => {
        const { actors } = await node.list("trip", { status: "done" });
        const keys = actors.map(({ key }) => key).filter((key) =>
          key in outputs
        );
        assert.deepEqual(keys, Object.keys(outputs).sort());
      });
      for (const [key, output] of Object.entries(outputs)) {
        assert.deepEqual(await node.actor("trip", key).result(patient), output);
      }
    },
  );

  await t.step(
    "a machine gets the result of the function that it invoked",
    async () => {
      const { context } = await node.actor("agency", "1").waitFor(
        ({ value }) => value === "booked",
        patient,
      );
      assert.deepEqual(context.result, [
        "old invoked book",
        "new invoked pay",
        "new invoked mail",
      ]);
    },
  );

  await t.step(
    "a parked function continues with the step that failed",
    async () => {
      const parked = node.actor("trip", "parked");
      assert.equal((await parked.waiting()).for, "operator");
      await parked.retry(patient);
      assert.deepEqual(await parked.result(patient), [
        "old parked book",
        "new parked pay",
        "new parked mail",
      ]);
    },
  );
}

async function checkLogs(t: Deno.TestContext, node: Port): Promise<void> {
  const radio = (key: string) => node.actor("radio", key);
  const read = async (key: string, name: "notes" | "latest" | "signals") =>
    (await radio(key).log(name).read(patient)).map((
      { n, value },
    ) => [n, value]);

  await t.step(
    "logs have their entries, and new ones follow them",
    async () => {
      assert.deepEqual(await read("whole", "latest"), [
        [2, unusual],
        [3, "three"],
      ]);
      const following = radio("whole").log("notes").follow({ after: 2 });
      assert.equal((await following.next()).value!.value, "three");
      await radio("whole").ask({ type: "note", value: "four" }, patient);
      assert.equal((await following.next()).value!.value, "four");
      await following.return();
      assert.deepEqual(await read("whole", "notes"), [
        [1, "one"],
        [2, unusual],
        [3, "three"],
        [4, "four"],
      ]);
      assert.deepEqual(await read("whole", "latest"), [
        [3, "three"],
        [4, "four"],
      ]);
    },
  );

  await t.step("the numbers of a deleted actor's log go on", async () => {
    await radio("deleted").ask({ type: "note", value: "again" }, patient);
    assert.deepEqual(await read("deleted", "notes"), [[4, "again"]]);
  });

  await t.step(
    "a finished pipe stays, and an interrupted one starts again",
    async () => {
      assert.deepEqual(await radio("whole").log("signals").read(patient), [
        { n: 1, value: "old whole signal 1", isFirst: true },
        { n: 2, value: "old whole signal 2" },
      ]);
      await radio("cut").waitFor(({ value }) => value === "idle", patient);
      assert.deepEqual(await radio("cut").log("signals").read(patient), [
        { n: 3, value: "new cut signal 1", isFirst: true },
      ]);
    },
  );
}

async function checkChildren(t: Deno.TestContext, node: Port): Promise<void> {
  const ship = (key: string) => node.actor("ship", key);
  async function expectOutput(key: string, output: unknown): Promise<void> {
    const { context } = await ship(key).waitFor(
      ({ value }) => value === "empty",
      patient,
    );
    assert.deepEqual(context.outputs, [output]);
  }
  async function finish(key: string): Promise<void> {
    await ship(key).ask(
      { type: "pass", event: { type: "load", kilos: 9 } },
      patient,
    );
    await ship(key).ask({ type: "pass", event: { type: "seal" } }, patient);
  }

  await t.step(
    "children get their parent's events, and it gets their outputs once",
    async () => {
      assert.equal((await node.list("crate")).actors.length, 3);
      await finish("waits");
      await expectOutput("waits", [1, 9]);
      await expectOutput("over", [1]);
      await expectOutput("child", [
        "old child book",
        "new child pay",
        "new child mail",
      ]);
    },
  );

  await t.step(
    "a child that had no host starts, and gets the events that waited",
    async () => {
      hostBarrels(node);
      await finish("unborn");
      await expectOutput("unborn", [1, 2, 9]);
    },
  );

  await t.step("children end with their parent or its state", async () => {
    await ship("leaves").ask({ type: "leave" }, patient);
    await ship("deleted").delete(patient);
    await eventually(async () => {
      for (const type of ["crate", "barrel"] as const) {
        assert.deepEqual((await node.list(type)).actors, []);
      }
    });
  });
}
