import assert from "node:assert/strict";
import { fromCallback } from "xstate";
import { type ActorHandle, actorOf, type Node, type Reply } from "rookery";
import { pair } from "../../support/typed_pair.ts";

type Work = { type: "work"; reply: Reply<string> };
interface Actors {
  slow: Work;
  jobs: Work;
}

/** Replies with the name of its node when requested. */
function slow(node: Node<Actors>) {
  const waiting: Reply<string>[] = [];
  const logic = fromCallback<Work>(({ receive }) =>
    receive(({ reply }) => void waiting.push(reply))
  );
  node.spawn("slow", logic, { groups: ["jobs"] });
  return {
    waiting,
    answer: () => {
      for (const reply of waiting.splice(0)) reply(node.name);
    },
  };
}

Deno.test("a group gives each request to the member with the fewest unanswered ones", async () => {
  await using nodes = await pair<Actors>();
  const { a, b, pass, settle } = nodes;
  const [first, second] = [slow(a), slow(b)];
  await pass(100);
  const jobs = a.group("jobs");
  const answers = Promise.all(
    [1, 2, 3, 4].map(() => jobs.ask({ type: "work" })),
  );
  await pass(100);
  assert.deepEqual([first.waiting.length, second.waiting.length], [2, 2]);
  first.answer();
  await pass(100);
  const more = Promise.all([1, 2].map(() => jobs.ask({ type: "work" })));
  await pass(100);
  assert.deepEqual([first.waiting.length, second.waiting.length], [2, 2]);
  first.answer();
  second.answer();
  assert.deepEqual(
    new Set([...await settle(answers), ...await settle(more)]),
    new Set([a.name, b.name]),
  );
});

Deno.test("a request is repeated only with `retries` when its member ends", async () => {
  await using nodes = await pair<Actors>();
  const { a, b, pass, settle, failure } = nodes;
  const near = slow(a), far = slow(b);
  await pass(100);
  const jobs = a.group("jobs");
  const ask = (retries: number) => jobs.ask({ type: "work" }, { retries });
  const once = [ask(0), ask(0)], twice = [ask(1), ask(1)];
  for (const work of [...once, ...twice]) work.catch(() => {});
  await pass(100);
  assert.deepEqual([near.waiting.length, far.waiting.length], [2, 2]);
  await b.stop();
  await pass(2_000);
  near.answer();
  const settledOnce = await settle(Promise.allSettled(once));
  assert.deepEqual(settledOnce.map(({ status }) => status).sort(), [
    "fulfilled",
    "rejected",
  ]);
  assert.deepEqual(await settle(Promise.all(twice)), [a.name, a.name]);
  const lost = await failure(
    once.find((_, index) => settledOnce[index]!.status === "rejected")!,
  );
  assert.match(String(lost.code), /exit|noconnection/);
});

Deno.test("a member takes requests again once its node is reconnected", async () => {
  await using nodes = await pair<Actors>();
  const { a, b, cluster: { sim }, pass, settle } = nodes;
  const far = slow(b);
  await pass(100);
  const jobs = a.group("jobs");
  const repeated = jobs.ask(
    { type: "work" },
    { retries: 1, timeoutMs: 600_000 },
  );
  await pass(100);
  far.waiting.length = 0;
  sim.network.partition([["10.0.0.1"], ["10.0.0.2"]]);
  await pass(120_000);
  assert.equal(jobs.members.length, 0);
  sim.network.heal();
  await pass(60_000);
  const next = jobs.ask({ type: "work" });
  await pass(100);
  assert.equal(far.waiting.length, 2);
  far.answer();
  assert.deepEqual(await settle(Promise.all([repeated, next])), [
    b.name,
    b.name,
  ]);
});

Deno.test("a group lists its members, now and after each change", async () => {
  await using nodes = await pair<Actors>();
  const { a, b, pass } = nodes;
  const seen: string[][] = [];
  const watching = (async () => {
    for await (const members of b.group("jobs").changes()) {
      seen.push(members.map(({ node }) => node));
    }
  })();
  await pass(100);
  slow(a);
  await pass(100);
  slow(b);
  await pass(100);
  await a.stop();
  await pass(2_000);
  assert.deepEqual(seen, [[], [a.name], [a.name, b.name], [b.name]]);
  await b.stop();
  await watching;
});

Deno.test("a program that waits for a change of a group can stop", async () => {
  await using nodes = await pair<Actors>();
  const { a, settle } = nodes;
  const changes = a.group("jobs").changes();
  await changes.next();
  const next = changes.next();
  assert.deepEqual(await settle(changes.return!()), {
    done: true,
    value: undefined,
  });
  await next;
});

Deno.test("an event without a member waits for the first one, and a request ends in time", async () => {
  await using nodes = await pair<Actors>();
  const { a, b, pass, failure } = nodes;
  const error = await failure(
    a.group("jobs").ask({ type: "work" }, { timeoutMs: 300 }),
  );
  assert.equal(error.message, "The group jobs has no members (waited 300 ms)");
  const early = a.group("jobs").ask({ type: "work" });
  early.catch(() => {});
  const late = slow(b);
  await pass(100);
  assert.equal(late.waiting.length, 1);
  late.answer();
  await pass(100);
  assert.equal(await early, b.name);
});

Deno.test("an actor has its own handle", async () => {
  await using nodes = await pair();
  const { a, pass } = nodes;
  let own: ActorHandle<Work> | undefined;
  a.spawn(
    "slow",
    fromCallback(({ self }) => {
      own = actorOf(self);
    }),
  );
  await pass(10);
  assert.equal(own!.name, "slow");
  assert.throws(() => actorOf({}), TypeError);
});
