import assert from "node:assert/strict";
import type { NodeEvent } from "rookery";
import { eventually } from "../support/eventually.ts";
import { alarmsIn, testDatabases } from "./databases.ts";
import { crashedAtMs, minuteMs } from "./stored/bank.ts";
import {
  farBoxes,
  hostBoxes,
  nearBoxes,
  startPost,
  types,
} from "./stored/wakes/post.ts";

const patient = { timeoutMs: 60_000 };

testDatabases("stored/wakes", async (t, source, _, hasDigests) => {
  for (const [at, type] of types.entries()) {
    const events: NodeEvent[] = [];
    await using node = await startPost(
      source,
      type,
      crashedAtMs + (5 + at) * minuteMs,
      () => Promise.resolve(),
      (event) => events.push(event),
    );
    hostBoxes(node, farBoxes);

    await t.step(`${type}: timers and work go on without a call`, async () => {
      await eventually(async () => {
        const { actors } = await node.list(type, { state: "awake" });
        assert.deepEqual(actors.map(({ key }) => key).sort(), ["nap", "sort"]);
      });
      const { actors } = await node.list(type);
      assert(!actors.some(({ key }) => ["ignored", "deleted"].includes(key)));
    });

    await t.step(`${type}: sent events arrive once, in order`, async () => {
      for (const sender of ["kept", "deleted"]) {
        for (const box of [...nearBoxes, ...farBoxes]) {
          const { context } = await node.actor(box, `${type} ${sender}`)
            .waitFor(({ context }) => context.letters.length >= 2, patient);
          assert.deepEqual(context.letters, ["first", "second"]);
        }
      }
    });

    await t.step(
      `${type}: a stored id matches its event, or any if it has no digest`,
      async () => {
        const retry = { id: "request", ...patient };
        for (const name of nearBoxes) {
          const box = node.actor(name, type);
          await box.ask({ type: "put", letter: "once" }, retry);
          for (
            const event of [
              { type: "put", letter: "twice" },
              { type: "empty" },
            ] as const
          ) {
            const asked = box.ask(event, retry);
            await (hasDigests
              ? assert.rejects(asked, { code: "reused" })
              : asked);
          }
          const { context } = await box.snapshot(patient);
          assert.deepEqual(context.letters, ["once"]);
        }
      },
    );

    await t.step(`${type}: the node reports no failure`, () => {
      const alarms = /^(store_(rewound|failed)|actor_crashed)/;
      assert.deepEqual(alarmsIn(events, alarms), []);
    });
  }
});
