/**
 * How operators see and repeat steps.
 *
 * @module
 */
import assert from "node:assert/strict";
import { startNode } from "rookery";
import { fromSteps, type StepStatus, type Waiting } from "rookery/durable";
import { setup } from "xstate";
import { progressOf } from "../../src/durable/steps/statuses.ts";
import { LogAccess } from "../../src/durable/store/log_access.ts";
import { ran } from "../cli/client_world.ts";
import { eventually } from "../support/eventually.ts";
import { intercepted } from "../support/store_link.ts";
import { Shop } from "./steps_shop.ts";

const listed = ({ steps }: Pick<Waiting, "steps">) =>
  steps?.map(({ name, status }) => `${name} ${status}`).join(", ");

/** What a process sees that doesn't run the actor. */
async function stored({ store }: Shop) {
  return await progressOf(
    "ship/1",
    await store.load("ship/1"),
    new LogAccess(store),
  );
}

/** The failures of "a" and "b" are final, since "report" follows. */
function batch(): Shop {
  const shop: Shop = new Shop(async ({ step }) => {
    const results = await Promise.allSettled(
      [..."abc"].map((name) => step(name, shop.work(name))),
    );
    await step("report", shop.work("report"));
    const failed = results.find((each) => each.status === "rejected");
    if (failed) throw new Error("Incomplete", { cause: failed.reason });
  });
  shop.failing.add("a").add("b");
  return shop;
}

Deno.test("waiting() names the step that runs, pauses or has failed, and lists the finished ones", async () => {
  await using shop: Shop = new Shop(async ({ step }) => {
    await step("label", () => 1);
    await step("customs", shop.work("customs", 10_000));
  });
  shop.failing.add("customs");
  const node = await shop.open({ attempts: 2, retryAfter: () => 60_000 });
  const sinceMs = Math.floor(shop.sim.clock.wallMs()),
    ship = await shop.create(node);
  const customs = { name: "customs", work: "ship", attempts: 2 },
    error = "customs failed";
  const after = async (ms: number, step: StepStatus, text: RegExp) => {
    await shop.sim.advanceAsync(ms);
    const waiting = await shop.sim.settle(ship.waiting());
    const inSeconds = (each: unknown) =>
      JSON.parse(
        JSON.stringify(each),
        (key, value) =>
          /Ms$/.test(key) ? Math.round((value - sinceMs) / 1_000) : value,
      );
    assert.deepEqual(inSeconds(waiting.steps), [{
      name: "label",
      work: "ship",
      status: "done",
    }, step]);
    assert.deepEqual(waiting.step, waiting.steps![1]);
    assert.match(waiting.text, text);
    return waiting.steps;
  };
  await after(
    100,
    { ...customs, status: "running", attempt: 1, sinceMs: 0 },
    /\. The step "customs" started 1 s ago$/,
  );
  assert.equal(listed(await stored(shop)), "label done");
  for (
    const [ms, step, text] of [
      [
        2_000,
        { status: "running", attempt: 1, sinceMs: 0 },
        /started 2 s ago$/,
      ],
      [
        18_000,
        { status: "pausing", attempt: 1, error, atMs: 70 },
        /"customs" runs again in 50 s, after attempt 1 of 2 failed: customs failed$/,
      ],
      [
        55_000,
        { status: "running", attempt: 2, error, sinceMs: 70 },
        /started 5 s ago, after attempt 1 of 2 failed: customs failed$/,
      ],
      [
        9_000,
        { status: "failed", attempt: 2, error, canRetry: true },
        /^Parked.*customs failed\. The step "customs" has failed in attempt 2 of 2$/,
      ],
    ] as const
  ) {
    const steps = await after(ms, { ...customs, ...step }, text);
    assert.deepEqual((await stored(shop)).steps, steps);
  }
  shop.failing.clear();
  await shop.sim.settle(ship.retry());
  await shop.sim.settle(ship.result());
  assert.equal((await shop.sim.settle(ship.waiting())).steps, undefined);
});

Deno.test("a slow step whose run was lost is not listed as running", async () => {
  await using shop: Shop = new Shop(({ step }) =>
    step("a", shop.work("a", 600_000))
  );
  const first = await shop.open();
  await shop.create(first, "ship", 3_000);
  assert.equal(listed(await stored(shop)), "a running");
  shop.kill(first);
  await shop.open();
  await shop.sim.clock.runUntilAsync(() => shop.ran.length === 2, 60_000);
  assert.equal(listed(await stored(shop)), "");
});

Deno.test("the steps of several functions in a machine are told apart by their work", async () => {
  await using shop: Shop = new Shop(({ step }) =>
    step("a", shop.work("a", 9_000))
  );
  const node = await shop.start(), { logic } = shop;
  node.host(
    "both",
    setup({ actors: { pack: logic, bill: logic } }).createMachine({
      invoke: [{ src: "pack", input: 1 }, { src: "bill", input: 1 }],
    }),
  );
  const { steps } = await shop.sim.settle(
    (await shop.create(node, "both", 100)).waiting(),
  );
  assert.deepEqual(steps!.map(({ work }) => work), ["pack", "bill"]);
});

Deno.test("of many steps, the latest are listed, and a retry can name any failure", async () => {
  await using shop: Shop = new Shop(async ({ step }) => {
    for (let n = 0; n < 1_200; n++) {
      await step(`${n}`, () => assert.ok(shop.ran.push(`${n}`) && n % 5)).catch(
        () => {},
      );
    }
    throw new Error("Incomplete");
  });
  const ship = await shop.create(
    await shop.open({ attempts: 1 }),
    "ship",
    1_000,
  );
  const { steps, stepsOmitted } = await shop.sim.settle(ship.waiting());
  assert.deepEqual(
    [steps!.length, steps![0]!.name, stepsOmitted],
    [200, "200", 1_000],
  );
  await shop.sim.settle(ship.retry({ step: "0" }));
  await shop.sim.advanceAsync(5_000);
  assert.deepEqual(shop.ran.slice(1_200), ["0"]);
});

Deno.test("waiting() still answers if the steps can't be read, and a retry that names one is refused", async () => {
  await using shop = batch();
  let hangs = false;
  const store = intercepted(
    shop.store,
    (call, method) =>
      hangs && String(method) === "readLogs"
        ? new Promise<void>((done) => shop.sim.clock.setTimeout(done, 2_800))
          .then(call)
        : call(),
  );
  const ship = await shop.create(
    await shop.open({ attempts: 1 }, store),
    "ship",
    1_000,
  );
  hangs = true;
  const waiting = await shop.sim.settle(ship.waiting());
  assert.deepEqual([waiting.for, waiting.steps], ["nothing", undefined]);
  await assert.rejects(
    shop.sim.settle(ship.retry({ step: "a" })),
    /can't be read: that takes too long/,
  );
});

Deno.test("a retry repeats the final failures that it names, each once", async () => {
  await using shop = batch();
  const ship = await shop.create(
    await shop.open({ attempts: 1 }),
    "ship",
    1_000,
  );
  const { step, text } = await shop.sim.settle(ship.waiting());
  assert.deepEqual([step!.name, step!.isFinal], ["a", true]);
  assert.match(
    text,
    /"a" has failed in attempt 1 of 1, and runs again only if the retry names it$/,
  );
  const repeated = async (...steps: (string | string[])[]) => {
    shop.ran.length = 0;
    await shop.sim.settle(
      Promise.all(steps.map((step) => ship.retry({ step }))),
    );
    await shop.sim.advanceAsync(5_000);
    return shop.ran.join();
  };
  assert.equal(await repeated("b"), "b");
  assert.equal(await repeated(["a", "b", "a"]), "a,b");
  shop.failing.clear();
  assert.equal(await repeated("a", "b"), "a,b");
  await shop.sim.settle(ship.result());
});

Deno.test("a crash doesn't apply a retry with a name again", async () => {
  let isSlow = false;
  await using shop: Shop = new Shop(async ({ step }) => {
    await step("a", shop.work("a")).catch(() => {});
    await step("b", shop.work("b"));
    if (isSlow) await step("c", shop.work("c", 600_000));
    throw new Error("Incomplete");
  });
  shop.failing.add("a");
  const first = await shop.open({ attempts: 1 });
  const ship = await shop.create(first, "ship", 1_000);
  isSlow = true;
  await shop.sim.settle(ship.retry({ step: "a" }));
  await shop.sim.advanceAsync(5_000);
  shop.kill(first);
  await shop.open({ attempts: 1 });
  await shop.sim.advanceAsync(60_000);
  assert.equal(shop.ran.join(""), "abacc");
});

Deno.test("a retry refuses a step that it can't repeat, and changes nothing then", async () => {
  await using shop = batch();
  const node = await shop.open({ attempts: 1 }), ship = await shop.create(node);
  const refuses = (step: unknown, message: RegExp, actor = ship) =>
    assert.rejects(
      shop.sim.settle(actor.retry({ step: step as string })),
      message,
    );
  await shop.sim.advanceAsync(15);
  await refuses("a", /its function has not failed/);
  await shop.sim.advanceAsync(1_000);
  const { seq } = (await shop.store.load("ship/1"))!;
  await refuses(
    ["a", "x"],
    /RangeError: Cannot retry the step "x" of ship\/1: there is no such step. Failed steps: "a", "b". Other steps: "c", "report"$/,
  );
  await refuses("", /no such step/);
  await refuses("c", /it has finished/);
  await refuses([], /1 to 1000 steps, not 0/);
  await refuses(7, /TypeError: step must be a name/);
  await refuses("a", /doesn't exist/, node.actor("ship", "2"));
  await refuses(
    "a",
    /no unfinished function/,
    await shop.create(node, "order", 1_000),
  );
  assert.equal((await shop.store.load("ship/1"))!.seq, seq);
});

Deno.test("the journal of 0.2.0 is replayed and listed", async () => {
  let isOld = true;
  await using shop: Shop = new Shop(async ({ step }) => {
    if (isOld) throw new Error("mail failed");
    const label = await step("label", shop.work("label"));
    const error = await step("card", shop.work("card")).catch(String);
    await step("invoice", shop.work("invoice"));
    return [label, error, await step("mail", shop.work("mail"))];
  });
  const bodies = [
    '["label","done","old"]',
    '["card","paused",[1,1735689600000]]',
    '["card","failed","declined"]',
    '["invoice","done",null]',
    '["mail","failed","mail failed"]',
    '["mail","forgotten"]',
  ];
  const store = intercepted(shop.store, (call, method, given) => {
    if (isOld && String(method) === "writeLogs") {
      given[0] = [{ ...(given[0] as object[])[0], bodies }];
    }
    return call();
  });
  const ship = await shop.create(
    await shop.open({ attempts: 1 }, store),
    "ship",
    1_000,
  );
  const waiting = await shop.sim.settle(ship.waiting());
  assert.equal(
    listed(waiting),
    "label done, card failed, invoice done, mail failed",
  );
  assert.deepEqual(
    [waiting.step!.name, waiting.steps![1]!.error],
    ["mail", "declined"],
  );
  isOld = false;
  await shop.sim.settle(ship.retry());
  assert.deepEqual(await shop.sim.settle(ship.result()), [
    "old",
    "declined",
    "mail",
  ]);
  assert.deepEqual(shop.ran, ["mail"]);
});

Deno.test("durable why lists the steps, and durable retry repeats those that it names", async () => {
  using stack = new DisposableStack();
  const folder = Deno.makeTempDirSync(), store = `${folder}/a.db`;
  stack.defer(() => Deno.removeSync(folder, { recursive: true }));
  const run = (...args: string[]) =>
    ran(["durable", ...args, "--store", store], () => assert.fail("a request"));
  const attempts: string[] = [], odd = "b\u001b[2J";
  const start = async (isMended: boolean) => {
    const node = await startNode({
      topologies: {},
      warnings: false,
      durable: { store, lease_ms: 60_000 },
    });
    node.host(
      "ship",
      fromSteps(async ({ step }) => {
        const results = await Promise.allSettled(
          ["a", odd].map((name) =>
            step(name, () => assert.ok(attempts.push(name) && isMended, "down"))
          ),
        );
        await step("report", () => {});
        assert.ok(
          results.every(({ status }) => status === "fulfilled"),
          "Incomplete",
        );
      }),
      { work: { ship: { attempts: 1 } } },
    );
    return node;
  };
  {
    await using node = await start(false);
    await node.actor("ship", "1").create();
    await eventually(async () =>
      assert.equal((await node.actor("ship", "1").waiting()).for, "nothing")
    );
  }
  const [text, ...lines] = (await run("why", "ship/1")).out.join("\n").split(
    "\n",
  );
  assert.match(text!, /^Has failed: Incomplete/);
  assert.deepEqual(lines, [
    "",
    "STEP        STATUS         ATTEMPT  TIME  ERROR",
    "a           failed, final  1 of 1         down",
    "b\\u001b[2J  failed, final  1 of 1         down",
    "report      done",
  ]);
  const { steps } = JSON.parse(
    (await run("why", "ship/1", "--json")).out.join(""),
  );
  assert.deepEqual([steps[0].is_final, steps[0].can_retry], [true, true]);
  const refused = await run("retry", "ship/1", "--step", "a", "--step", "x");
  assert.equal(refused.code, 1);
  assert.match(refused.err, /"x" .* no such step. Failed steps: "a", /);
  for (const name of ["a", odd]) {
    assert.equal((await run("retry", "ship/1", "--step", name)).code, 0);
  }
  await using node = await start(true);
  await node.actor("ship", "1").result({ timeoutMs: 60_000 });
  assert.deepEqual(attempts, ["a", odd, "a", odd]);
});

Deno.test("durable retry accepts the new way of a function that the copy of an error has parked", async () => {
  using stack = new DisposableStack();
  const folder = Deno.makeTempDirSync(), store = `${folder}/a.db`;
  stack.defer(() => Deno.removeSync(folder, { recursive: true }));
  const accept = (name: string) =>
    ran(
      ["durable", "retry", "ship/1", "--accept", name, "--store", store],
      () => assert.fail("a request"),
    );
  class Declined extends Error {}
  const ship = fromSteps(async ({ step }) => {
    try {
      return await step("pay", () => Promise.reject(new Declined()));
    } catch (error) {
      if (!(error instanceof Declined)) return "the new way";
      await step("refund", () => Promise.reject(new Error("down")));
    }
  });
  const start = async () => {
    const node = await startNode({
      topologies: {},
      warnings: false,
      durable: { store, lease_ms: 60_000 },
    });
    node.host("ship", ship, { work: { ship: { attempts: 1 } } });
    return node;
  };
  {
    await using node = await start();
    const actor = node.actor("ship", "1");
    const parked = (text: RegExp) =>
      eventually(async () => assert.match((await actor.waiting()).text, text));
    await actor.create();
    await parked(/^Parked.*down/);
    await actor.retry();
    await parked(/^Parked.*another way/);
  }
  const refused = await accept("refund");
  assert.equal(refused.code, 1);
  assert.match(refused.err, /Cannot accept a new way after the step "refund"/);
  assert.equal((await accept("pay")).code, 0);
  await using node = await start();
  assert.equal(
    await node.actor("ship", "1").result({ timeoutMs: 60_000 }),
    "the new way",
  );
});
