/**
 * The rule: a function that returns before the outcome of a step, or without having looked at a failed one, parks its actor,
 * unless that step is optional. `onError` doesn't get that error. After a fix, a retry repeats no finished step.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fromHandlers } from "rookery";
import { fromSteps, type RunStep } from "rookery/durable";
import { SeededRandom } from "rookery/sim";
import { createActor, createMachine, toPromise } from "xstate";
import { alone, troublesOf } from "../handlers/cases.ts";
import { kinds, testKinds } from "../postpone/cluster.ts";
import { scenario } from "../support/sim_scenario.ts";
import { Shop } from "./steps_shop.ts";

const never = () => new Promise<never>(() => {});

function run(steps: (step: RunStep) => Promise<unknown>): Promise<unknown> {
  return toPromise(createActor(fromSteps(({ step }) => steps(step))).start());
}

scenario(
  "a function is parked just if it leaves a step behind, and a retry finishes it",
  async (seed) => {
    const random = new SeededRandom(seed);
    const pick = <Item>(...items: Item[]): Item =>
      items[Math.floor(random.next() * items.length)]!;
    // The function returns after 500 ms.
    const beside = ["a", "b", "c"].map((name) => ({
      name,
      ms: pick(10, 10, 300, 5_000),
      fails: pick(false, false, true),
      isCaught: pick(true, false),
      optional: pick(false, false, true),
    }));
    let isFixed = false;
    await using shop: Shop = new Shop(async ({ step }) => {
      await step("pay", shop.work("pay"));
      const all = beside.map(({ name, ms, isCaught, optional }) => {
        const policy = { attempts: 1, optional };
        const result = step(name, shop.work(name, ms), policy);
        return isCaught ? result.catch(() => {}) : result;
      });
      await step("ship", shop.work("ship", 500));
      if (isFixed) await Promise.allSettled(all);
    });
    for (const { name, fails } of beside) if (fails) shop.failing.add(name);
    const type = pick("ship", "order"), first = await shop.open();
    await shop.create(first, type, 1_000);
    const missed = beside.filter(({ ms, fails, isCaught, optional }) =>
      !optional && (ms > 500 || fails && !isCaught)
    );
    const [counted] = await shop.store.counts(type);
    assert.equal(counted!.status === "parked", missed.length > 0);
    if (missed.length === 0) return;

    shop.kill(first);
    isFixed = true;
    const actor = (await shop.open()).actor(type, "1");
    const names = missed.map(({ name }) => `"${name}"`).join(", ");
    await assert.rejects(
      shop.sim.settle(actor.result({ timeoutMs: 60_000 })),
      {
        code: "parked",
        message: new RegExp(`without waiting for ${names}\\.`),
      },
    );
    shop.ran.length = 0;
    await shop.sim.settle(actor.retry({ timeoutMs: 60_000 }));
    await shop.sim.advanceAsync(20_000);
    assert.deepEqual(
      shop.ran,
      beside.filter(({ ms }) => ms > 500).map(({ name }) => name),
    );
    const { status, value, context } = await shop.sim.settle(actor.snapshot());
    if (type === "ship") assert.equal(status, "done");
    else assert.deepEqual([value, context.error], ["idle", undefined]);
  },
  { count: 25 },
);

Deno.test("a retry without a fix parks the function again", async () => {
  await using shop: Shop = new Shop(async ({ step }) => {
    [1, 2].forEach(async (n) => {
      await step(`label ${n}`, shop.work(`label ${n}`));
      await step(`mail ${n}`, shop.work(`mail ${n}`, 500));
    });
    await step("count", shop.work("count", 50));
  });
  await shop.retried();
  assert.equal((await shop.store.counts("ship"))[0]!.status, "parked");
});

testKinds(
  kinds,
  "onError doesn't refund an order whose function has left a step behind",
  async (cluster) => {
    let refunds = 0;
    const src = fromSteps(({ step }) =>
      Promise.race([step("near", () => {}), step("far", never)])
    );
    const onError = { target: "open", actions: () => refunds++ };
    const { actor } = await cluster.run(
      createMachine(
        {
          initial: "open",
          states: {
            open: { on: { pay: "shipping" } },
            shipping: { invoke: { src: "src", onDone: "open", onError } },
          },
        },
        { actors: { src } },
      ),
    );
    actor.send({ type: "pay" });
    await cluster.advance(1_000);
    assert.equal(refunds, 0);
    assert.match(troublesOf(cluster).join(), /without waiting for \\"far/);
  },
);

for (const form of ["fromSteps", "work", "work without another step"]) {
  for (const optional of [false, true]) {
    testKinds(
      kinds,
      `a step that ${form} calls after its return is ${
        optional ? "ignored if it is optional" : "reported once"
      }`,
      async (cluster) => {
        let mails = 0;
        const pay = async ({ step }: { step: RunStep }) => {
          ["ann", "bob"].forEach(async (name) => {
            await cluster.sleep(500);
            await step(name, () => mails++, { optional });
          });
          if (form !== "work without another step") await step("pay", () => {});
        };
        const { actor } = await alone(
          cluster,
          form === "fromSteps"
            ? createMachine(
              {
                initial: "open",
                states: {
                  open: { on: { pay: "paying" } },
                  paying: { invoke: { src: "pay", onDone: "paid" } },
                  paid: { type: "final" },
                },
              },
              { actors: { pay: fromSteps(pay) } },
            )
            : fromHandlers({ context: {}, work: { pay } }),
        );
        await cluster.settle(actor.ask({ type: "pay" }));
        await cluster.advance(2_000);
        const reports = troublesOf(cluster)
          .filter((text) => text.includes("had returned when"));
        assert.deepEqual([mails, reports.length], [0, optional ? 0 : 1]);
        if (!optional) assert.match(reports[0]!, /called \\"ann\\", so that/);
      },
    );
  }
}

Deno.test("under createActor, a step that is called after the return throws", async () => {
  const step = await run((step) => Promise.resolve(step)) as RunStep;
  assert.throws(() => step("mail", () => {}), /had returned when it called/);
  // The run rejects that step with a timer, which must not outlast the test.
  await new Promise((resolve) => setTimeout(resolve));
});

Deno.test("under createActor, a forgotten step fails its function, and gives its error as the cause", async () => {
  const cause = new Error("No mail server");
  await assert.rejects(
    run(async (step) => {
      step("mail", () => Promise.reject(cause));
      await step("pay", () => {});
      await step("ship", () => {});
    }),
    { name: "TypeError", message: /without waiting for "mail"/, cause },
  );
});

Deno.test("each way of waiting for a failed step counts", async () => {
  const ways: ((result: Promise<never>) => Promise<unknown>)[] = [
    async (result) => void await result,
    (result) => result.finally(() => {}),
    (result) => Promise.all([result]),
    (result) => Promise.allSettled([result]),
    (result) => Promise.any([result]),
  ];
  for (const wait of ways) {
    await run((step) =>
      wait(step("a", () => Promise.reject(new Error()))).catch(() => {})
    );
  }
});

Deno.test("a finished step wins a race against a later value, as any promise does", async () => {
  const winner = await run(async (step) => {
    const result = step("a", () => "finished");
    await result;
    return await Promise.race([result, "pending"]);
  });
  assert.equal(winner, "finished");
});

Deno.test("optional must be a boolean", async () => {
  await assert.rejects(
    run((step) => step("a", () => {}, { optional: "yes" as never })),
    /invalid options: optional/,
  );
});
