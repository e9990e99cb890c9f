/** What durable actors do where the oracle stops comparing. */
// deno-lint-ignore-file no-explicit-any -- the machines' types are not the subject
import assert from "node:assert/strict";
import { actorOf, reply } from "rookery";
import { effectId, MemoryStore } from "rookery/durable";
import {
  assign,
  createMachine,
  fromCallback,
  fromPromise,
  raise,
  sendTo,
} from "xstate";
import { job, Site } from "./site.ts";

class Receipt {
  readonly id = "r1";
}

function fail(): never {
  throw new Error("broken");
}

const keep = assign({ kept: ({ event }: any) => event.output });

for (
  const [kind, result] of Object.entries({
    "an instance": new Receipt(),
    "too large": "x".repeat(3_000_000),
  })
) {
  Deno.test(`a result that is ${kind} does no harm unless the machine reads it later`, async () => {
    await using site = new Site();
    let runs = 0;
    const src = fromPromise(() => Promise.resolve(++runs && result));
    const read = reply(({ self }: any) =>
      self.getSnapshot().children.pay.getSnapshot().output as never
    );
    await site.begin(
      job({
        invoke: { id: "pay", src, onDone: { actions: assign({ paid: true }) } },
        on: { read: { actions: read } },
      }),
    );
    // After a minute, the actor has left the memory.
    for (const _ of [1, 2]) {
      assert.deepEqual(
        [(await site.after(60_000)).context, runs],
        [{
          paid: true,
        }, 1],
      );
      await assert.rejects(
        site.ask("read"),
        /output of job\/1\/pay could not be stored/,
      );
    }
  });
}

Deno.test("keeping a result that can't be stored parks the actor at once, and other work finishes", async () => {
  await using site = new Site();
  const runs: string[] = [];
  const pay = fromPromise(() =>
    Promise.resolve(runs.push("pay") && new Receipt())
  );
  const mail = fromPromise(() => (runs.push("mail"), site.sleep(20_000)));
  await site.begin(
    job({
      invoke: [
        { src: pay, onDone: { actions: keep } },
        { src: mail, onDone: { actions: assign({ mailed: true }) } },
      ],
    }),
  );
  assert.deepEqual((await site.after(60_000)).context, { mailed: true });
  assert.deepEqual(runs, ["pay", "mail"]);
  await assert.rejects(site.ask("go"), {
    code: "parked",
    message: /context\.kept: it is an instance of Receipt/,
  });
});

for (
  const [fault, kept] of Object.entries({
    throws: fail,
    "can't be stored": () => new Receipt(),
  })
) {
  Deno.test(`if onDone ${fault}, a repaired machine gets the result without another run`, async () => {
    await using site = new Site();
    let runs = 0;
    const src = fromPromise(() => Promise.resolve(new Date(++runs)));
    const machine = (actions: unknown): unknown =>
      job({ invoke: { src, onDone: { target: "done", actions } } });
    await site.begin(machine(assign({ kept })));
    await site.after(kept === fail ? 520_000 : 0);
    await assert.rejects(site.ask("go"), { code: "parked" });
    await site.deploy(machine(keep));
    await site.retry();
    assert.deepEqual(
      [(await site.after(100)).context.kept, runs],
      [new Date(1), 1],
    );
  });
}

Deno.test("each piece of work has its own attempts, which delay no timer and end with the state", async () => {
  await using site = new Site();
  const { clock } = site.sim, startMs = clock.nowMs();
  const times: Record<string, number[]> = { a: [], b: [], timer: [] };
  const note = (name: string): number =>
    times[name]!.push(Math.floor((clock.nowMs() - startMs) / 1_000));
  await site.begin(job({
    invoke: [
      { src: fromPromise(() => (note("a"), fail())) },
      { src: fromPromise(() => (note("b"), site.sleep(5_000).then(fail))) },
    ],
    after: {
      2_000: { actions: () => note("timer") },
      20_000: { target: "done", actions: () => note("timer") },
    },
  }));
  await site.after(60_000);
  assert.deepEqual(times, {
    a: [0, 1, 3, 7, 15],
    b: [0, 6, 13],
    timer: [2, 20],
  });
  assert.equal((await site.store.load("job/1"))!.dueAtMs, null);
});

Deno.test("a callback that fails is cleaned up before its next attempt", async () => {
  await using site = new Site();
  const seen: string[] = [];
  const src = fromCallback(({ receive }) => {
    seen.push("open");
    receive(fail);
    return () => void seen.push("close");
  });
  await site.begin(
    job({
      invoke: { id: "c", src },
      on: { poke: { actions: sendTo("c", { type: "x" }) } },
    }),
  );
  for (const _ of [1, 2]) {
    await site.ask("poke");
    await site.after(5_000);
  }
  assert.deepEqual(seen, ["open", "close", "open", "close", "open"]);
});

Deno.test("work survives a refused event that would have stopped it, and sees later states", async () => {
  await using site = new Site();
  const src = fromPromise(async ({ input, signal }: any) => {
    await site.sleep(1_000);
    return [signal.aborted, input.getSnapshot().context.n];
  });
  await site.begin(job({
    invoke: { src, input: ({ self }: any) => self, onDone: { actions: keep } },
    on: {
      bad: { target: "failed", actions: assign({ n: () => fail }) },
      set: { actions: assign({ n: 5 }) },
    },
  }));
  await assert.rejects(site.ask("bad"), /Cannot store/);
  await site.ask("set");
  assert.deepEqual((await site.after(2_000)).context.kept, [false, 5]);
});

for (
  const [kind, entry] of Object.entries({
    throws: fail,
    rejects: () => Promise.resolve().then(fail),
    "is named reply and rejects": function reply(): Promise<void> {
      return Promise.resolve().then(fail);
    },
  })
) {
  Deno.test(`an action that ${kind} reaches onError from a grandchild, and is reported without one`, async () => {
    const src = createMachine({ invoke: { src: createMachine({ entry }) } });
    for (
      const [busy, value, crashes] of [
        [{ invoke: { src, onError: "failed" } }, "failed", 0],
        [{ invoke: { src } }, "busy", 1],
        [{ entry }, "busy", 1],
      ] as const
    ) {
      await using site = new Site();
      await site.begin(job(busy));
      assert.deepEqual(
        [(await site.after(5_000)).value, site.crashes.length],
        [value, crashes],
      );
    }
  });
}

Deno.test("an action can send to `self` after the actor has left the memory", async () => {
  await using site = new Site();
  await site.begin(
    job({
      entry: ({ self }: any) =>
        site.sleep(30_000).then(() => self.send({ type: "late" })),
      on: { late: "done" },
    }),
  );
  assert.equal((await site.after(31_000)).value, "done");
});

for (const kind of ["spawn", "host"] as const) {
  Deno.test(`an actor from ${kind} can answer to the \`self\` of a durable one`, async () => {
    await using site = new Site();
    await site.deploy(job({
      entry: [
        assign({ name: ({ self }) => actorOf(self).name }),
        sendTo(
          () =>
            (kind === "host"
              ? site.node.actor("echo", "1")
              : site.node.actor("echo")).ref as any,
          ({ self }) => ({ type: "ping", from: self }),
        ),
      ],
      on: { pong: "done" },
    }));
    (site.node as any)[kind](
      "echo",
      createMachine({
        on: {
          ping: {
            actions: sendTo(
              ({ event }: any) => event.from,
              { type: "pong" },
              { delay: 20_000 },
            ),
          },
        },
      }),
    );
    await site.ask("go");
    const { value, context } = await site.after(21_000);
    assert.deepEqual([value, context.name], ["done", "job/1"]);
  });
}

Deno.test("an overdue timer doesn't fire if an earlier one sets it anew", async () => {
  await using site = new Site();
  const machine = job({
    after: { 10_000: { target: "busy", reenter: true }, 30_000: "failed" },
  });
  await site.begin(machine);
  await site.stop();
  await site.sim.advanceAsync(40_000);
  await site.deploy(machine);
  assert.equal((await site.after(5_000)).value, "busy");
});

Deno.test("of timers that are due together, those before a failing one fire", async () => {
  await using site = new Site();
  const seen: string[] = [];
  let isBroken = true;
  await site.begin(job({
    entry: ["a", "b", "c"].map((type) => raise({ type }, { delay: 100 })),
    on: {
      "*": {
        guard: ({ event }: any) => event.type !== "b" || !isBroken || fail(),
        actions: ({ event }: any) => seen.push(event.type),
      },
    },
  }));
  await site.after(500);
  assert.equal(seen.join(), "a");
  isBroken = false;
  await site.after(1_000);
  assert.equal(seen.join(), "a,b,c");
});

Deno.test("any number is a delay that stores can hold, except NaN", async () => {
  for (
    const delay of [
      -Infinity,
      -1e15,
      0,
      0.25,
      2 ** 31,
      1e15,
      Number.MAX_SAFE_INTEGER,
      1e300,
      Infinity,
      NaN,
    ]
  ) {
    await using site = new Site();
    const begun = site.begin(
      job({ entry: raise({ type: "x" }, { delay }), on: { x: "done" } }),
    );
    if (Number.isNaN(delay)) {
      await assert.rejects(begun, /The delay of "x" in job\/1 is NaN/);
      continue;
    }
    await begun;
    assert.equal((await site.after(5_000)).value, delay < 1 ? "done" : "busy");
    assert.ok(
      Number.isSafeInteger((await site.store.load("job/1"))!.dueAtMs ?? 0),
      `${delay}`,
    );
  }
});

Deno.test("after a restore from a backup, running work keeps its id, and new work gets an unused one", async () => {
  await using site = new Site();
  site.key = "Łódź\n";
  const ids: string[] = [];
  const src = fromCallback(({ self }) => void ids.push(effectId(self)));
  const machine = job({
    invoke: { src },
    on: { again: { target: "busy", reenter: true } },
  });
  await site.begin(machine);
  const id = `job/${site.key}`;
  const { state, writer } = (await site.store.load(id))!;
  await site.ask("again");
  site.store = new MemoryStore();
  await site.store.append([{
    id,
    seq: 0,
    state,
    writer,
    dueAtMs: 0,
    status: "active",
    value: "busy",
    commit: undefined,
    steps: [],
  }]);
  await site.deploy(machine);
  await site.after(10_000);
  await site.ask("again");
  assert.deepEqual(ids.map((id) => ids.indexOf(id)), [0, 1, 0, 3]);
  for (const id of ids) assert.match(id, /^[0-9a-f-]{36}$/);
});

Deno.test("a machine that finishes in its first step runs its actions once", async () => {
  await using site = new Site();
  let runs = 0;
  await site.deploy(
    createMachine({
      initial: "a",
      states: {
        a: {
          type: "final",
          entry: () => runs++,
        },
      },
    }),
  );
  for (const _ of [1, 2]) {
    await assert.rejects(site.ask("go"), /finished before it replied/);
    await site.after(10_000);
  }
  assert.equal(runs, 1);
});

Deno.test("work starts and is cancelled if the first event leaves its state", async () => {
  await using site = new Site();
  const seen: string[] = [];
  const src = fromCallback(() => (seen.push("start"), () => seen.push("stop")));
  await site.begin(
    job({ invoke: { src }, on: { go: "done" } }, {}, { initial: "busy" }),
  );
  assert.deepEqual(seen, ["start", "stop"]);
});

const rejects = (): Promise<never> => Promise.resolve().then(fail);

for (
  const [part, callback, value, crashes] of [
    ["listener", ({ receive }: any) => receive(rejects), "failed", 0],
    ["body", rejects, "failed", 0],
    ["cleanup", () => rejects, "done", 1],
  ] as const
) {
  Deno.test(`an async ${part} of a callback that rejects fails like one that throws`, async () => {
    await using site = new Site();
    const machine = job({
      invoke: {
        id: "work",
        src: fromCallback(callback as any),
        onError: "failed",
      },
      after: { 10: { actions: sendTo("work", { type: "poke" }) }, 20: "done" },
    });
    await site.begin(machine);
    assert.equal((await site.after(100)).value, value);
    assert.equal(site.crashes.splice(0).length, crashes);
    const spawned = site.node.spawn("spawned", machine);
    spawned.send({ type: "go" });
    await site.after(100);
    assert.equal((await site.sim.settle<any>(spawned.snapshot())).value, value);
    assert.deepEqual(site.crashes, ["broken"]);
  });
}

Deno.test("a spawned callback whose async listener rejects is cleaned up and restarts", async () => {
  await using site = new Site();
  await site.deploy(job({}));
  const seen: string[] = [];
  const logic = fromCallback(({ receive }) => {
    seen.push("open");
    receive(rejects);
    return () => seen.push("close");
  });
  site.node.spawn("spawned", logic).send({ type: "poke" });
  await site.after(100);
  assert.deepEqual([seen, site.crashes.length], [["open", "close", "open"], 1]);
});

Deno.test("a getter that throws in a result or an error does no harm", async () => {
  const getter = { enumerable: true, get: fail };
  const result = Object.defineProperty({}, "body", getter);
  const error = Object.defineProperty(new Error("declined"), "body", getter);
  await using site = new Site();
  await site.begin(job({
    invoke: [{
      src: fromPromise(() => Promise.resolve(result)),
      onDone: { actions: assign({ isDone: true }) },
    }, {
      src: fromPromise(() => Promise.reject(error)),
      onError: { actions: assign({ error: ({ event }: any) => event.error }) },
    }],
  }));
  const { context } = await site.after(9_000);
  assert.deepEqual(
    [context.isDone, context.error?.message],
    [true, "declined"],
  );
});

Deno.test("keeping a failure that can't be stored parks the actor, and doesn't repeat the work", async () => {
  await using site = new Site();
  let runs = 0;
  const src = fromPromise(() => (runs++, Promise.reject(new Receipt())));
  const actions = assign({ error: ({ event }: any) => event.error });
  await site.begin(job({ invoke: { src, onError: { actions } } }));
  await site.after(9_000);
  assert.equal(runs, 1);
  assert.match(site.crashes.join(), /parked.*context\.error.*Receipt/);
});
