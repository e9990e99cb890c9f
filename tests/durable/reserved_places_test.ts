import assert from "node:assert/strict";
import type { Append, DurableStore, WorkPolicy } from "rookery/durable";
import { assign, createMachine, fromPromise } from "xstate";
import { intercepted } from "../support/store_link.ts";
import { someOf } from "../support/sim_scenario.ts";
import { keysUpTo } from "./fleet.ts";
import { Replicas } from "./replicas.ts";

const QUEUE = "job/run", DAY = 24 * 3_600_000;

type Around = Parameters<typeof intercepted>[1];

class Jobs extends Replicas {
  readonly started: string[] = [];
  /** The calls of the store that work can cause. */
  readonly calls: string[] = [];
  running = 0;
  peak = 0;

  async host(run: WorkPolicy, around: Around = (call) => call()) {
    const work = fromPromise<void, { key: string; ms: number }>(
      async ({ input: { key, ms } }) => {
        this.started.push(key);
        this.peak = Math.max(this.peak, ++this.running);
        await this.wait(ms);
        this.running--;
      },
    );
    const machine = createMachine(
      {
        context: { key: "", ms: 0 },
        initial: "idle",
        states: {
          idle: {
            on: { go: "working" },
            exit: assign(({ event: { key, ms } }) => ({ key, ms })),
          },
          working: {
            invoke: {
              src: "run",
              input: ({ context }) => context,
              onDone: "idle",
            },
          },
        },
      },
      { actors: { run: work } },
    );
    const node = await this.start(
      intercepted(this.store, (call, method, given) => {
        if (/append|load|Queue$|Ledger|Ticket|Waiting/.test(method as string)) {
          this.calls.push(method as string);
        }
        return around(call, method, given);
      }) as DurableStore,
    );
    node.host("job", machine, { work: { run } } as never);
    await this.sim.advanceAsync(600);
    return (key: string, ms = 0) =>
      node.actor("job", key).ask({ type: "go", key, ms });
  }

  /** Starts a replica that has reserved places. */
  async warm(run: WorkPolicy, around?: Around) {
    const go = await this.host(run, around);
    await this.sim.settle(go("first"));
    await this.sim.advanceAsync(50);
    assert.ok(await this.places() > 0);
    this.started.length = this.calls.length = 0;
    return go;
  }

  wait(ms: number): Promise<void> {
    return new Promise((done) => this.sim.clock.setTimeout(done, ms));
  }

  async places(): Promise<number> {
    const { grants } = JSON.parse((await this.store.readLedger(QUEUE)).text!);
    return grants.filter(({ id }: { id: string }) => id === "").length;
  }
}

/** For a replica that stores tickets, and starts none of them. */
const neverGrants: Around = (call, method) =>
  method === "readQueue" ? new Promise(() => {}) : call();

Deno.test("a step of limited work takes two appends, and no other call", async () => {
  await using all = new Jobs();
  const go = await all.warm({ concurrency: 100 });
  for (const _ of keysUpTo(10)) {
    await all.sim.settle(go("first"));
    await all.sim.advanceAsync(1);
  }
  assert.equal(all.started.length, 10);
  assert.deepEqual(all.calls, Array(20).fill("append"));
});

for (const count of someOf("steady load", [1, 4])) {
  Deno.test(`steady load on ${count} replicas leaves the ledger alone, also after work has waited`, async () => {
    await using all = new Jobs();
    let calls = 0;
    const slow: Around = async (call) => {
      await all.wait(1 + calls++ % 3);
      return call();
    };
    const replicas: Awaited<ReturnType<Jobs["host"]>>[] = [];
    while (replicas.length < count) {
      replicas.push(await all.host({ concurrency: 1_000 }, slow));
    }
    let isOver = false;
    const callers = keysUpTo(16).map(async (caller, at) => {
      for (let n = 0; !isOver; n++) {
        await replicas[at % count]!(`${caller}-${n}`);
        await all.wait(at);
      }
    });
    await all.sim.advanceAsync(700);
    all.started.length = all.calls.length = 0;
    await all.sim.advanceAsync(300);
    isOver = true;
    assert.ok(all.started.length > 100);
    assert.ok(!all.calls.includes("writeLedger"));
    await all.sim.settle(Promise.all(callers));
  });
}

Deno.test("an idle replica gives its places back, also while its work runs", async () => {
  await using all = new Jobs();
  const go = await all.warm({ concurrency: 4 });
  await all.sim.settle(go("long", DAY));
  await all.sim.advanceAsync(2_500);
  assert.equal(await all.places(), 0);
  await all.sim.settle(Promise.all(keysUpTo(9).map((key) => go(key, DAY))));
  await all.sim.advanceAsync(2_500);
  assert.deepEqual(all.started, ["long", "0", "1", "2"]);
});

Deno.test("a burst uses the whole limit and no more, in order, although another replica had places", async () => {
  await using all = new Jobs();
  const go = await all.host({ concurrency: 6 });
  await all.warm({ concurrency: 6 });
  const keys = keysUpTo(30);
  await all.sim.settle(Promise.all(keys.map((key) => go(key, 800))));
  await all.sim.advanceAsync(700);
  assert.equal(all.running, 6);
  await all.sim.advanceAsync(8_000);
  assert.deepEqual([all.started, all.peak], [keys, 6]);
});

for (const answer of ["arrives", "is lost"]) {
  Deno.test(`work with a place doesn't pass a ticket that its replica hasn't seen, if the answer ${answer}`, async () => {
    await using all = new Jobs();
    const other = await all.host({ concurrency: 20 }, neverGrants);
    let losses = Number(answer === "is lost");
    const go = await all.warm({ concurrency: 20 }, async (call, _, [given]) => {
      const result = await call();
      if ((given as Append[])?.[0]?.commit?.unqueued && losses-- > 0) {
        throw new Error("lost");
      }
      return result;
    });
    await all.sim.settle(other("earlier"));
    assert.deepEqual(all.started, []);
    await all.sim.settle(go("later"));
    await all.sim.advanceAsync(1_000);
    assert.deepEqual(all.started, ["earlier", "later"]);
  });
}

Deno.test("an append with a place that was rejected after a timeout can't be stored late", async () => {
  await using all = new Jobs();
  const other = await all.host({ concurrency: 20 }, neverGrants);
  let late: (() => Promise<unknown>) | undefined, stamp: string | undefined;
  const stamps = new Set<string>();
  const go = await all.warm({ concurrency: 20 }, (call, method, [given]) => {
    const [append] = method === "append" ? given as Append[] : [];
    if (append?.id !== "job/later" || append.seq > 0) return call();
    stamps.add(append.commit!.stamp);
    if (late) return call();
    [late, stamp] = [call, append.commit!.stamp];
    return Promise.reject(new Error("timed out"));
  });
  await all.sim.settle(other("earlier"));
  await all.sim.settle(go("later"));
  // Another turn from the same state would race with the attempt that is still under way.
  assert.deepEqual([...stamps], [stamp]);
  await all.sim.advanceAsync(1_000);
  assert.deepEqual(await late!(), [false]);
  assert.deepEqual(all.started, ["earlier", "later"]);
});

Deno.test("rate and perKey reserve nothing", async () => {
  const limits = [
    { rate: { count: 9, perMs: 9 } },
    { perKey: { key: () => 1 } },
  ];
  for (const limit of limits) {
    await using all = new Jobs();
    const go = await all.host({ concurrency: 100, ...limit });
    await all.sim.settle(go("first"));
    await all.sim.advanceAsync(50);
    assert.deepEqual([all.started, await all.places()], [["first"], 0]);
  }
});

/** The key of a job is its tenant, its priority and its number, with commas between them. */
const partOf = (at: number) => ({ input }: { input: unknown }) =>
  (input as { key: string }).key.split(",")[at]!;
const priority = (given: { input: unknown }) => Number(partOf(1)(given));

Deno.test("higher priorities start first, and equal ones in order", async () => {
  await using all = new Jobs();
  const go = await all.host({ concurrency: 1, priority });
  const keys = ["a,0,0", "a,-1000,1", "a,0,2", "a,1,3", "a,1000,4", "a,1,5"];
  for (const key of keys) await all.sim.settle(go(key, 500));
  await all.sim.advanceAsync(4_000);
  assert.equal(all.started.map((key) => key.at(-1)).join(""), "043521");
});

Deno.test("keys take turns whatever their priorities, which order the work of each", async () => {
  await using all = new Jobs();
  const perKey = { key: partOf(0) };
  const go = await all.host({ concurrency: 1, priority, perKey });
  const keys = ["c,0,0", "a,5,1", "a,9,2", "a,9,3", "b,-7,4", "b,-3,5"];
  for (const key of keys) await all.sim.settle(go(key, 500));
  await all.sim.advanceAsync(700);
  // The lap is under way, and must not skip a key whose first ticket is new.
  await all.sim.settle(go("b,1,6", 500));
  await all.sim.advanceAsync(4_000);
  assert.equal(all.started.map((key) => key.at(-1)).join(""), "0263514");
});

Deno.test("a priority that throws is reported, and counts as 0", async () => {
  await using all = new Jobs();
  const go = await all.host({
    concurrency: 1,
    priority: (given) => JSON.parse(partOf(1)(given)),
  });
  for (const key of ["a,0,0", "a,-1,1", "a,none,2", "a,1,3"]) {
    await all.sim.settle(go(key, 500));
  }
  await all.sim.advanceAsync(4_000);
  assert.equal(all.started.map((key) => key.at(-1)).join(""), "0321");
  assert.match(JSON.stringify(all.events), /Cannot compute work.run.priority/);
});

Deno.test("a priority that is no whole number within the range refuses the event", async () => {
  await using all = new Jobs();
  const go = await all.host({ concurrency: 1, priority });
  for (const value of ["0.5", "1001", "-1001", "NaN"]) {
    await assert.rejects(
      all.sim.settle(go(`a,${value}`)),
      /work.run.priority must return a whole number from -1000 to 1000, not /,
    );
  }
  assert.deepEqual(all.started, []);
  await assert.rejects(all.host({ priority }), /no effect without concurrency/);
});

Deno.test("work that waits moves up when its actor's context makes it urgent", async () => {
  await using all = new Jobs();
  const run = fromPromise<void, string>(({ input }) => {
    all.started.push(input);
    return all.wait(500);
  });
  const mail = createMachine(
    {
      context: ({ input }) => ({ key: input, isUrgent: false }),
      invoke: { src: "run", input: ({ context }) => context.key },
      on: { hurry: { actions: assign({ isUrgent: true }) } },
    },
    { actors: { run } },
  );
  const node = await all.start();
  node.host("mail", mail, {
    work: {
      run: { concurrency: 1, priority: ({ context }) => +context.isUrgent },
    },
  });
  for (const key of "0123") {
    await all.sim.settle(node.actor("mail", key).create(key));
  }
  await all.sim.settle(node.actor("mail", "3").ask({ type: "hurry" }));
  await all.sim.advanceAsync(4_000);
  assert.equal(all.started.join(""), "0312");
});

Deno.test("an asynchronous priority or key is refused, and its rejection doesn't end the process", async () => {
  const late = (() => Promise.reject(new Error("late"))) as never;
  for (const policy of [{ priority: late }, { perKey: { key: late } }]) {
    await using all = new Jobs();
    const go = await all.host({ concurrency: 1, ...policy });
    await assert.rejects(all.sim.settle(go("a")), /, not a promise$/);
  }
});
