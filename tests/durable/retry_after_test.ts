import assert from "node:assert/strict";
import { fromSteps } from "rookery/durable";
import { fromPromise, setup } from "xstate";
import { Replicas } from "./replicas.ts";

/** Returns the pauses after errors that ask for these. */
async function pausesAfter(
  all: Replicas,
  asked: readonly unknown[],
  policy: object = {
    attempts: asked.length + 1,
    pauseMs: 100,
    pauseMsMax: 100,
  },
) {
  const times: number[] = [];
  const send = fromPromise(() => {
    const waitMs = asked[times.push(all.sim.clock.wallMs()) - 1];
    return Promise.reject(Object.assign(new Error("429"), { waitMs }));
  });
  const mail = setup({ actors: { send } }).createMachine({
    invoke: { src: "send", onError: { actions: () => {} } },
  });
  const node = await all.start();
  node.host("mail", mail, {
    work: {
      send: { retryAfter: (error) => error.waitMs, ...policy },
    },
  });
  await all.sim.settle(node.actor("mail", "1").create(undefined));
  await all.sim.advanceAsync(60_000);
  return times.slice(1).map((atMs, at) => atMs - times[at]!);
}

Deno.test("retryAfter sets the pause exactly, and leaves the usual one if an error names none", async () => {
  await using all = new Replicas();
  const asked = [30_000, 7, -5, undefined, NaN, null];
  const pauses = await pausesAfter(all, asked);
  assert.deepEqual(pauses.splice(0, 3), [30_000, 7, 1]);
  assert.deepEqual(pauses.map((ms) => ms >= 50 && ms <= 100), [
    true,
    true,
    true,
  ]);
});

Deno.test("retryAfter that returns no number parks the actor, and says so", async () => {
  await using all = new Replicas();
  assert.deepEqual(await pausesAfter(all, ["120"]), []);
  assert.equal((await all.store.list({ limit: 1 }))[0]!.status, "parked");
  assert.match(JSON.stringify(all.events), /retryAfter must return millisec/);
});

Deno.test("without attempts, only errors that ask for a pause are retried, and work runs at most 10 times", async () => {
  for (
    const [asked, pauses] of [
      [[5, 7, undefined, 9], [5, 7]],
      [Array(20).fill(3), Array(9).fill(3)],
    ]
  ) {
    await using all = new Replicas();
    assert.deepEqual(await pausesAfter(all, asked!, {}), pauses);
  }
});

Deno.test("a retryAfter that throws is reported, and the usual pause applies", async () => {
  await using all = new Replicas();
  const retryAfter = (error: { headers: Headers }) =>
    Number(error.headers.get("retry-after"));
  const policy = { attempts: 3, pauseMs: 100, pauseMsMax: 100, retryAfter };
  const pauses = await pausesAfter(all, [], policy);
  assert.deepEqual(pauses.map((ms) => ms >= 50 && ms <= 100), [true, true]);
  assert.match(JSON.stringify(all.events), /Cannot compute retryAfter: .*get/);
  assert.equal((await all.store.list({ limit: 1 }))[0]!.status, "active");
});

Deno.test("an asynchronous retryIf parks the actor, instead of passing for true", async () => {
  await using all = new Replicas();
  const policy = { attempts: 3, retryIf: () => Promise.resolve(false) };
  assert.deepEqual(await pausesAfter(all, [], policy), []);
  assert.match(JSON.stringify(all.events), /retryIf must return a boolean/);
});

Deno.test("a step goes on with the usual pause if retryAfter throws", async () => {
  await using all = new Replicas();
  let attempts = 0;
  const job = fromSteps(({ step }) =>
    step("send", () => ++attempts < 3 ? assert.fail("429") : "sent")
  );
  const node = await all.start();
  const retryAfter = () => assert.fail("no headers");
  node.host("job", job, { work: { job: { attempts: 3, retryAfter } } });
  await all.sim.settle(node.actor("job", "1").create(undefined));
  assert.equal(await all.sim.settle(node.actor("job", "1").result()), "sent");
  assert.match(JSON.stringify(all.events), /Cannot compute retryAfter/);
});

Deno.test("a retryAfter of 0 is obeyed for less than half of the attempts", async () => {
  for (
    const [attempts, quick] of [
      [2, 0],
      [5, 2],
      [12, 5],
      [undefined, 4],
    ] as const
  ) {
    await using all = new Replicas();
    const pauses = await pausesAfter(all, Array(10).fill(0), { attempts });
    assert.deepEqual(pauses.splice(0, quick), Array(quick).fill(1));
    assert.ok(
      pauses.length > 0 && pauses.every((ms) => ms >= 500),
      `${pauses}`,
    );
  }
});
