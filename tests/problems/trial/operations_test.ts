import assert from "node:assert/strict";
import { fromSteps } from "rookery/durable";
import { Problems } from "../../../src/problems/table.ts";
import {
  type Ending,
  Operations,
} from "../../../src/problems/detectors/operations.ts";
import { A, B, fail, hosting, joining, room } from "../scene.ts";
import {
  add,
  bug,
  type Build,
  carts,
  onAdd,
  shop,
  site,
  Traffic,
  working,
} from "../traffic.ts";

/** Returns the log, and the critical kinds, after eight minutes. */
async function play(
  build: Build,
): Promise<{ log: readonly string[]; critical: readonly string[] }> {
  const s = new Traffic();
  await build(s);
  await s.sim.advanceAsync(480_000);
  assert(s.visits > 10);
  return { log: s.log, critical: (await s.look()).critical };
}

Deno.test("healthy applications print nothing", async () => {
  const policy = {
    attempts: 5,
    concurrency: 20,
    rate: { count: 5, perMs: 1_000 },
  };
  const longWorkflow = working((s) =>
    fromSteps(async ({ step }) => {
      for (const name of ["book", "pay"]) {
        await step(name, () => s.pause(200_000));
      }
    })
  );
  for (
    const build of [
      shop(3, () => "paid", policy),
      site(() => ({}), 3),
      longWorkflow,
    ]
  ) {
    assert.deepEqual((await play(build)).log, []);
  }
});

Deno.test("a caller warns if the host of unsaved keys dies, but not if it stops", async () => {
  for (const dies of [true, false]) {
    const s = new Traffic(), node = await s.start(A);
    const host = await s.start(B, joining(node.name));
    host.host("room", room, hosting.memory);
    await s.sim.settle(node.actor("room", "1").ask(add));
    if (dies) s.switchOff(B);
    else await s.stop(host);
    await s.pass(30);
    assert.match(s.log.join(), dies ? /actors room: host_gone/ : /^$/);
  }
});

Deno.test("work that always goes to onError warns, but not for each of its messages", async () => {
  const { log, critical } = await play(shop(5, (_, n) => fail(`401 for ${n}`)));
  assert.match(log[0]!, /order work charge: always_fails 401/);
  assert.deepEqual([log.length, critical], [2, []]);
});

Deno.test("a TypeError in each stored event pages", async () => {
  const { critical } = await play(carts("enqueue", () => onAdd(bug)));
  assert.deepEqual(critical, ["work_failing"]);
});

Deno.test("one dead webhook doesn't page while others answer", async () => {
  const { log, critical } = await play(
    shop(5, (_, n) => n === 0 && fail("ENOTFOUND"), { attempts: 20 }),
  );
  assert.match(log[0]!, /ENOTFOUND/);
  assert.deepEqual(critical, []);
});

Deno.test("a long step with a timeoutMs of its own doesn't seem to hang", async () => {
  const { log } = await play(
    working((s) =>
      fromSteps(({ step }) =>
        step("render", () => s.pause(600_000), { timeoutMs: 900_000 })
      )
    ),
  );
  assert.deepEqual(log, []);
});

Deno.test("a plain Error's message and key reach the log, unlike those of a class that refuses an ask", async () => {
  class Refused extends Error {}
  const logOf = async (error: Error): Promise<string> => {
    const machine = onAdd(() => {
      throw error;
    });
    return (await play(carts("ask", () => machine, 1))).log.join();
  };
  assert.match(await logOf(new Error("wrong PIN")), /cart\/0.*wrong PIN/);
  assert.equal(await logOf(new Refused("wrong PIN")), "");
});

for (const everyS of [10, 120]) {
  Deno.test(`a full host that refuses a key every ${everyS} s pages, although most calls work`, async () => {
    const s = new Traffic(), node = await s.start(A);
    node.host("room", room, { ...hosting.memory, keysMax: 1 });
    await s.sim.settle(node.actor("room", "old").ask(add));
    s.users(60, () => node.actor("room", "old").ask(add));
    s.often((round) =>
      round * 10 % everyS === 0 && node.actor("room", `${round}`).ask(add)
    );
    await s.pass(240);
    assert.match(s.log.join(), /new_keys room: host_full 1 /);
    assert.deepEqual((await s.look()).critical, []);
    await s.pass(250);
    assert.deepEqual((await s.look()).critical, ["calls_unanswered"]);
    // No further key comes.
    await s.sim.advanceAsync(310_000);
    assert.deepEqual((await s.look()).critical, []);
  });
}

/** Returns the problems' severities after so many operations. */
function severities(
  count: number,
  everyMs: number,
  endingOf: (n: number) => Ending,
): string {
  let nowMs = 0;
  const problems = new Problems(() => nowMs);
  const operations = new Operations(problems, () => nowMs);
  for (let n = 0; n < count; n++, nowMs += everyMs) {
    operations.ended(...endingOf(n));
  }
  return problems.list().map(({ severity }) => severity).join();
}

const error = new TypeError("bug");

Deno.test("an operation warns from five failures over a minute to its next success", () => {
  const failed = (): Ending => ["event", "cart/1", "add", { error }];
  assert.equal(severities(4, 60_000, failed), "");
  assert.equal(severities(50, 1_000, failed), "");
  assert.equal(severities(5, 15_000, failed), "warning");
  assert.equal(
    severities(6, 15_000, (n) => n < 5 ? failed() : ["event", "cart/2", "add"]),
    "",
  );
});

Deno.test("the errors of callers don't count towards a page for stored events", () => {
  const inTwo = (isUnseen: (n: number) => boolean): string =>
    severities(
      20,
      30_000,
      (
        n,
      ) => ["event", `cart/${n % 2}`, "add", { error, isUnseen: isUnseen(n) }],
    );
  assert.equal(inTwo(() => true), "critical");
  assert.equal(inTwo((n) => n % 2 === 0), "warning");
});

Deno.test("names that input chooses are bounded, and crowd out no other type", () => {
  const operations = new Operations(new Problems(() => 0), () => 0);
  for (const type of "abcde") {
    for (let n = 0; n < 1_000; n++) {
      operations.ended("event", `${type}/1`, `${n}`.padEnd(500, "x"));
    }
  }
  const series = Array.from(
    operations.counts,
    ({ labels, value }) => `${labels} ${value}`,
  );
  assert.equal(series.length, 5 * 257 * 2);
  assert(series.every(({ length }) => length < 120));
  assert(series.includes("e,event other,ok 744"));
});
