/**
 * The programs in the guides keep their promises under faults.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { ExploreHost } from "rookery/sim";
import {
  type Edit,
  load,
  pairOf,
  retryIfParked,
  startOn,
  type Untyped,
} from "./program.ts";
import { assertFails, search, type Test } from "./search.ts";

/** For programs that make a simulation of their own. */
const simulation = (): object => ({ settle: (it: unknown) => it, host() {} });

function pay(node: Untyped, key: string = "42"): Promise<unknown> {
  return node.actor("order", key).ask({ type: "pay", cents: 5 }, { id: "pay" });
}

Deno.test("durable.md: an order is charged once, and ships", async () => {
  const program = await load("guides/durable.md", {
    until: "const before",
    edits: [["Promise.resolve(", "bank("]],
    fakes: ["bank"],
    result: "start()",
  });
  await search(async (start) => {
    const charges = new Set<string>();
    const cluster = await start(pairOf(program, ({ call }) => ({
      bank: (key: string) => call("bank", () => charges.add(key).size),
    })));
    await cluster.request(pay);
    await cluster.eventually(async ({ a }) => {
      const { value } = await a.actor("order", "42").snapshot();
      assert.deepEqual([value, charges.size], ["shipped", 1]);
    });
  });
});

Deno.test("stock.ts: each order takes one from the stock", async () => {
  const program = await load("examples/durable/stock.ts", {
    until: "await node.actor",
  });
  await search(async (start) => {
    const cluster = await start(pairOf(program));
    await Promise.all(
      ["1", "2"].map((key) => cluster.request((node) => pay(node, key))),
    );
    await cluster.eventually(async ({ a }) => {
      assert.equal((await a.actor("stock", "tea").snapshot()).context.left, 8);
    });
  });
});

Deno.test("steps.md: the mail goes out, without a second label", async () => {
  const program = await load("guides/steps.md", {
    until: "const parcel",
    edits: [["`${++labels}-${id}`", "buy(id)"], ["console.log", "return mail"]],
    fakes: ["buy", "mail"],
  });
  await search(async (start) => {
    const labels = new Set<string>(), mails = new Set<string>();
    const cluster = await start(pairOf(program, ({ call }) => ({
      buy: (id: string) => call("carrier", () => labels.add(id).size),
      mail: (text: string) => call("mail", () => void mails.add(text)),
    })));
    await cluster.request((node) =>
      node.actor("ship", "42").create({ to: "Oslo" })
    );
    await cluster.eventually(async ({ a }) => {
      await retryIfParked(a.actor("ship", "42"));
      assert.equal((await a.actor("ship", "42").snapshot()).status, "done");
      assert.deepEqual(
        [labels.size, ...mails],
        [1, "Parcel 1 is on its way to Oslo"],
      );
    });
  });
});

/** The path that undoes each request of the saga. */
const undoing: Record<string, string> = {
  "/pay": "/refund",
  "/car": "/car/cancel",
  "/bed": "/bed/cancel",
};

async function saga(...edits: Edit[]): Promise<Test> {
  const program = await load("guides/steps.md", {
    heading: "Sagas",
    edits,
    fakes: ["console"],
    result: "trip",
  });
  return async (start) => {
    const sent: string[] = [], references = new Set<string>();
    const pathsById = new Map<string, string>();
    const paths = (): string[] => [...pathsById.values()];
    function receive(path: string, reference: string, id: string): void {
      references.add(reference);
      // The guide relies on the service only for a request that an earlier run of the step has left behind.
      const hasRerun = sent.indexOf(id) !== sent.lastIndexOf(id);
      if (hasRerun && paths().includes(undoing[path]!)) return;
      pathsById.set(id, path);
    }
    async function agency(host: ExploreHost): Promise<Untyped> {
      function log(path: string, reference: string, id: string): Promise<void> {
        sent.push(id);
        return host.call(
          path.split("/")[1]!,
          () => receive(path, reference, id),
        );
      }
      const node = await startOn(host)({ topologies: {}, durable: {} });
      node.host("trip", await program({ console: { log } }));
      return node;
    }
    const cluster = await start({ agency });
    await cluster.request((node) => node.actor("trip", "1").create());
    await cluster.eventually(() => {
      const all = paths();
      assert.deepEqual([references.size, new Set(all).size], [1, all.length]);
      if (!all.includes("/refund")) {
        return assert.deepEqual(all.sort(), ["/bed", "/car", "/mail", "/pay"]);
      }
      for (const [path, undo] of Object.entries(undoing)) {
        assert(
          all.indexOf(path) <= all.indexOf(undo),
          `Refunded, but keeps ${path}`,
        );
      }
    });
  };
}

Deno.test("steps.md: a trip is paid and booked, or cancelled and refunded", async () => {
  await search(await saga());
});

for (
  const [name, faults, line, kept] of [
    [
      "the other booking after a lost request",
      "drop this 1000ms before call car #1",
      /.*"cancel bed".*/,
      "/bed",
    ],
    [
      "a booking whose answer was lost",
      "drop this 1000ms after call car #1",
      /.*"cancel car".*/,
      "/car",
    ],
    [
      "a slow booking",
      "drop this 1000ms before call car #1; delay this 1000ms before call bed #1",
      /.*allSettled.*/,
      "/bed",
    ],
  ] as const
) {
  Deno.test(`steps.md: the saga undoes ${name}`, async () => {
    const replay = `seed 1; ${faults}`;
    await search(await saga(), { replay, runs: 1 });
    await assertFails(
      await saga([line, ""]),
      replay,
      `Refunded, but keeps ${kept}`,
    );
  });
}

Deno.test("expense.ts: a scheduled expense is paid at most once", async () => {
  const program = await load("examples/durable/expense.ts", {
    until: "const actor",
    edits: [["Promise.resolve()", "bank(requests.at(-1))"]],
    fakes: ["bank", "simulation"],
  });
  await search(async (start) => {
    const payments = new Set<string>();
    const { a } = pairOf(program, ({ call }) => ({
      bank: (key: string) => call("bank", () => payments.add(key).size),
      simulation,
    }));
    const cluster = await start({ a });
    await cluster.request(async (node) => {
      const actor = node.actor("expense", "17");
      await actor.create({ manager: "mia" });
      await actor.schedule(
        "deadline",
        { cron: "* * * * *", zone: "UTC" },
        { type: "approve" },
      );
    });
    await cluster.eventually(async ({ a }) => {
      const { value } = await a.actor("expense", "17").snapshot();
      // The guide warns that the bank may have paid a failed expense.
      assert.match(`${value} ${payments.size}`, /^(paid 1|failed [01])$/);
    });
  });
});

Deno.test("children.ts: the order ends, and its parcel is deleted", async () => {
  const program = await load("examples/durable/children.ts", {
    until: "const actor",
  });
  await search(async (start) => {
    const cluster = await start(pairOf(program));
    await cluster.request(pay);
    await cluster.eventually(async ({ a }) => {
      const { value } = await a.actor("order", "42").snapshot();
      assert.deepEqual([value, await a.count("parcel")], ["done", 0]);
    });
  });
});

Deno.test("fan_out.ts: the tree adds each part once", async () => {
  const program = await load("examples/durable/fan_out.ts", {
    until: "await node.actor",
  });
  await search(async (start) => {
    const cluster = await start(pairOf(program));
    await cluster.request((node) =>
      node.actor("sum", "all").create([1, 10, 100])
    );
    await cluster.eventually(async ({ a }) => {
      assert.equal(await a.actor("sum", "all").result(), 111);
      assert.equal(await a.count("sum"), 1);
    });
  });
});

Deno.test("logs.ts: the message and its answer are stored once", async () => {
  const program = await load("examples/durable/logs.ts", {
    until: "const actor",
  });
  await search(async (start) => {
    const cluster = await start(pairOf(program));
    await cluster.request((node) =>
      node.actor("chat", "7").ask({ type: "say", text: "hello" }, { id: "say" })
    );
    await cluster.eventually(async ({ a }) => {
      const chat = a.actor("chat", "7");
      assert.equal((await chat.snapshot()).value, "idle");
      const entries = [
        ...await chat.log("messages").read(),
        ...await chat.log("answer").read(),
      ];
      assert.deepEqual(entries.map(({ value }) => value), [
        "hello",
        "You said ",
        "hello",
        ".",
      ]);
    });
  });
});

Deno.test("board.ts: a saved board keeps its notes through restarts", async () => {
  const program = await load("examples/actors/board.ts", {
    until: "const { context } = await",
    edits: [[/^for .*/m, ""]],
  });
  await search(async (start) => {
    const cluster = await start({ a: pairOf(program).a });
    for (const id of ["first", "second"]) {
      await cluster.request((node) =>
        node.actor("board", "1").ask({ type: "add" }, { id })
      );
    }
    await cluster.eventually(async ({ a }) => {
      assert.equal((await a.actor("board", "1").snapshot()).context.notes, 2);
    });
  }, { faults: ["redeploy"] });
});

Deno.test("deadline.ts: a cancellation that came in time beats the deadline", async () => {
  const program = await load("examples/durable/deadline.ts", {
    until: "await sim.settle(first.actor",
    edits: [["3_600_000", "30_000"]],
    fakes: ["simulation"],
    result: "first",
  });
  await search(async (start) => {
    const cluster = await start(pairOf(program, () => ({ simulation })));
    await cluster.request(async (node) => {
      await node.actor("plan", "mia").create();
      await node.actor("plan", "mia").enqueue({ type: "cancel" });
    });
    await cluster.eventually(async ({ a }) => {
      assert.equal(
        (await a.actor("plan", "mia").snapshot()).value,
        "cancelled",
      );
    });
  }, { faultMs: 7_000 }); // Three faults don't delay the call of `enqueue` beyond the trial.
});
