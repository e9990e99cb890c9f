// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromHandlers } from "rookery";
import { kinds, testKinds } from "../postpone/cluster.ts";
import { alone, troublesOf } from "./cases.ts";

type Work = (given: any, sleep: (ms: number) => Promise<void>) => unknown;

const inside = /while the step "a" ran/,
  unawaited = /without waiting for "a"\. Await/;

const mistakes: Record<string, [RegExp, Work]> = {
  "changes the context in a step": [
    inside,
    ({ context, step }) => step("a", () => context.all.push(1)),
  ],
  "changes the context in parallel steps": [
    inside,
    ({ context, step }, sleep) =>
      Promise.all(
        ["a", "b"].map((name, at) =>
          step(name, () => sleep(10 + at).then(() => context.all.push(name)))
        ),
      ),
  ],
  "makes the same change in each attempt of a step": [
    inside,
    ({ context, step }) =>
      step("a", () => context.all = [1], { attempts: 2, pauseMs: 1 }),
  ],
  "enqueues in a step": [
    inside,
    ({ enqueue, step }) => step("a", () => enqueue.emit({ type: "paid" })),
  ],
  "refuses in a step": [
    inside,
    ({ refuse, step }) => step("a", () => refuse("declined")),
  ],
  "catches the error about a change in a step": [
    inside,
    ({ context, step }) =>
      step("a", () => context.all.push(1)).catch(() => step("b", () => {})),
  ],
  "doesn't await a step": [
    unawaited,
    ({ step }) => void step("a", () => {}),
  ],
  "awaits only a later step, which ends first": [
    unawaited,
    async ({ context, step }, sleep) => {
      step("a", () => sleep(100));
      await step("charge", () => {});
      context.all.push(1);
    },
  ],
  "ignores a step that has failed meanwhile": [
    unawaited,
    async ({ context, step }, sleep) => {
      step("a", () => Promise.reject(new Error("down")), { attempts: 1 });
      await step("charge", () => sleep(100));
      context.all.push(1);
    },
  ],
  "refuses after one failure, while another step runs": [
    unawaited,
    ({ refuse, step }, sleep) =>
      Promise.all([
        step("car", () => Promise.reject(new Error("Full")), { attempts: 1 }),
        step("a", () => sleep(100)),
      ]).catch(() => refuse("full")),
  ],
  "refuses without awaiting its refund": [
    unawaited,
    async ({ refuse, step }) => {
      await step("charge", () => {});
      step("a", () => {});
      return refuse("sold_out");
    },
  ],
};

for (const [sentence, [message, work]] of Object.entries(mistakes)) {
  testKinds(kinds, `work fails if it ${sentence}`, async (cluster) => {
    const run = (given: any) => work(given, (ms) => cluster.sleep(ms));
    const { actor } = await alone(
      cluster,
      fromHandlers({ context: { all: [] }, work: { run } }),
    );
    const asked = cluster.settle(actor.ask({ type: "run" }));
    if (cluster.kind === "durable") {
      await assert.rejects(
        asked,
        ({ code }: any) => /timeout|parked/.test(code),
      );
      await cluster.advance(900_000);
      await assert.rejects(cluster.settle(actor.ask({ type: "run" })), {
        code: "parked",
      });
      assert.match(troublesOf(cluster).join().replaceAll("\\", ""), message);
    } else await assert.rejects(asked, message);
    assert.deepEqual(await cluster.contextOf(actor), { all: [] });
  });
}

testKinds(
  kinds,
  "work may change the context beside its steps, and leave the optional loser of a race",
  async (cluster) => {
    let runs = 0;
    const run = async ({ context, step }: any) => {
      const wait = (ms: number, policy?: object) =>
        step(`wait ${ms}`, () => cluster.sleep(ms).then(() => ms), policy);
      await wait(1);
      const early = wait(2);
      context.all.push(0);
      await early;
      await Promise.all([30, 10, 20].map(async (ms) => {
        context.all.push(await wait(ms));
        context.all.push(await wait(ms + 1));
      }));
      const winner = await Promise.race([
        wait(5),
        wait(500, { optional: true }),
      ]);
      if (cluster.kind === "durable" && runs++ === 0) throw new Error("again");
      return winner;
    };
    const { actor } = await alone(
      cluster,
      fromHandlers({ context: { all: [] }, work: { run } }),
    );
    assert.equal(await cluster.settle(actor.ask({ type: "run" })), 5);
    const { all } = await cluster.contextOf(actor);
    assert.deepEqual(all.toSorted(), [0, 10, 11, 20, 21, 30, 31]);
  },
);

testKinds(
  kinds,
  "work that handles the failure of one step needn't await an optional one",
  async (cluster) => {
    const run = async ({ refuse, step }: any) => {
      const policy = { attempts: 1, optional: true };
      const book = (name: string) =>
        step(name, () => Promise.reject(new Error("Full")), policy);
      const car = book("car"), bed = book("bed");
      try {
        return [await car, await bed];
      } catch {
        return refuse("full");
      }
    };
    const { actor } = await alone(
      cluster,
      fromHandlers({ context: {}, work: { run } }),
    );
    await assert.rejects(cluster.settle(actor.ask({ type: "run" })), {
      reason: "full",
    });
  },
);
