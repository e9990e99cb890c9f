import assert from "node:assert/strict";
import { createMachine, fromPromise } from "xstate";
import { startNode } from "../../mod.ts";
import { effectId } from "../../src/durable/mod.ts";
import {
  explore,
  type ExploredHost,
  type StartCluster,
} from "../../src/sim/mod.ts";

type Work = (
  host: ExploredHost,
  keys: Set<string>,
  id: string,
) => Promise<unknown>;

/** A job whose work must leave one key. */
const job = (work: Work, key = () => "1") => async (start: StartCluster) => {
  const keys = new Set<string>();
  const cluster = await start(1, async (host) => {
    const settings = { topologies: {}, durable: { store: host.store } };
    const node = await startNode(settings, host.world);
    const src = fromPromise(({ self }) => work(host, keys, effectId(self)));
    node.host("job", createMachine({ invoke: { src } }));
    return node;
  });
  await cluster.request((node) => node.actor("job", key()).create());
  await cluster.check(() => assert.equal(keys.size, 1));
};
const once: Work = ({ call }, keys, id) => call("bank", () => keys.add(id));
const twice: Work = (host, keys) => once(host, keys, crypto.randomUUID());
const messageOf = (search: Promise<unknown>) =>
  search.then(() => assert.fail("It passed"), ({ message }) => String(message));

Deno.test("a correct program passes, and learns what wasn't tried", async () => {
  const { runs, untried } = await explore(job(once), { runs: 8 });
  assert(runs === 8 && untried > 0);
});

Deno.test("the error's last line replays the failure, and passes after the fix", async () => {
  const message = await messageOf(explore(job(twice), { faults: ["kill"] }));
  assert.match(message, /^Failed after one fault[^]+FAULT +kill on n1/);
  const replay = /replay: "(.*)"/.exec(message)![1]!;
  await assert.rejects(explore(job(twice), { replay }), /after one fault/);
  await explore(job(once), { replay });
});

Deno.test("a replay fails if its step is gone, or its text is wrong", async () => {
  for (
    const replay of [
      "seed 1; kill this 1ms after call shop #1",
      "kill",
      "seed 1; kil this 1ms after call bank #1",
    ]
  ) {
    await assert.rejects(explore(job(once), { replay }), /Cannot replay/);
  }
});

Deno.test("a killed process calls no service", async () => {
  let mails = 0;
  const test = job(async (host, ...rest) => {
    await once(host, ...rest);
    await host.call("mail", () => mails++);
  });
  await explore(test, { replay: "seed 1; kill this 1ms after call bank #1" });
  assert.equal(mails, 1);
});

Deno.test("a random key is reported", async () => {
  const test = job(once, () => crypto.randomUUID());
  await assert.rejects(explore(test), /doesn't repeat/);
});

Deno.test("a real timer is reported", async () => {
  const timers: Promise<unknown>[] = [];
  const test = job(async (...given) => {
    timers.push(new Promise((end) => setTimeout(end, 200)));
    await timers.at(-1);
    await once(...given);
  });
  await assert.rejects(explore(test), /real timers/);
  await Promise.all(timers);
});

Deno.test("a test that hangs or checks nothing fails", async () => {
  await assert.rejects(explore(() => new Promise(() => {})), /limitMs/);
  await assert.rejects(explore(async () => {}), /check/);
});
