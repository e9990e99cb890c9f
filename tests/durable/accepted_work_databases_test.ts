/**
 * Accepted work is kept or refused, never discarded. Each case runs in memory, on SQLite and on PostgreSQL.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { postpone, startNode } from "rookery";
import {
  append,
  fromSteps,
  logOf,
  MemoryStore,
  refTo,
  type RunStep,
} from "rookery/durable";
import {
  assign,
  createMachine,
  fromCallback,
  fromPromise,
  sendTo,
} from "xstate";
import { storeAt } from "../compat/databases.ts";
import { alone, type Case, keptIn } from "../handlers/cases.ts";
import { Cluster, type Kind, name, testKinds } from "../postpone/cluster.ts";
import { Database } from "../postpone/database.ts";
import { needs } from "../support/needs.ts";
import { patienceMs } from "../support/netns_process.ts";
import { PostgresServer } from "../support/postgres.ts";
import { sampleOf } from "../support/sim_scenario.ts";

const cases: [Kind, sentence: string, Case["run"]][] = [];

function test(...given: typeof cases[number]): void {
  cases.push(given);
}

test(
  "durable",
  "an old host keeps the events of a new type, from enqueue and from sendTo",
  async (cluster, store) => {
    const { actor } = await alone(cluster, createMachine({ on: { book: {} } }));
    const shop = await cluster.start({ topologies: {} });
    const refund = sendTo(refTo(name, "1"), { type: "refund" });
    shop.host("order", createMachine({ on: { return: { actions: refund } } }));
    await cluster.settle(shop.actor("order", "1").ask({ type: "return" }));
    await cluster.settle(actor.enqueue({ type: "refund" }));
    await cluster.advance(5_000);
    assert.equal(await keptIn(store), 2);
    assert.ok(cluster.dropped.includes("unhandled"));
  },
);

const broken = assign(() => assert.fail("a bug"));

const order = createMachine({
  on: { rename: { actions: broken } },
  initial: "open",
  states: {
    open: {
      on: {
        pay: { target: "paid", actions: broken },
        cancel: "cancelled",
        reading: { guard: ({ event }) => event.data.isHot, target: "paid" },
      },
    },
    paid: { on: { ship: "open" } },
    cancelled: { on: { reopen: "open" } },
  },
});

for (
  const [sentence, types, kept] of [
    ["the event behind a refused one is kept", "pay ship", 2],
    ["a duplicate isn't kept", "cancel cancel", 0],
    ["an unrelated refusal keeps no duplicate", "rename cancel cancel", 1],
    ["an event that a guard turns down isn't kept", "reading cool cool", 1],
  ] as const
) {
  test("durable", sentence, async (cluster, store) => {
    const { actor } = await alone(cluster, order);
    for (const type of types.split(" ")) {
      const event = type === "cool" ? { type: "reading", data: {} } : { type };
      await cluster.settle(actor.enqueue(event));
    }
    await cluster.advance(2_000);
    assert.equal(await keptIn(store), kept);
  });
}

test(
  "durable",
  "an event before create is kept under requireCreate",
  async (cluster, store) => {
    const { actor } = await alone(cluster, order, { requireCreate: true });
    await cluster.settle(actor.enqueue({ type: "cancel" }));
    await cluster.advance(2_000);
    assert.equal(await keptIn(store), 1);
  },
);

test(
  "durable",
  "a workflow that forgets its branches is parked, and sends its mails after the fix",
  async (cluster) => {
    const ran: string[] = [];
    const invoices = (isFixed: boolean) =>
      fromSteps(async ({ step }) => {
        const bill = async (name: string) => {
          await step(`render ${name}`, () => cluster.sleep(500));
          await step(`mail ${name}`, () => ran.push(name));
        };
        const bills = ["ann", "bob"].map(bill);
        await step("mark", () => ran.push("mark"));
        if (isFixed) await Promise.all(bills);
      });
    const { node } = await alone(cluster, invoices(false));
    await cluster.settle(node.actor(name, "1").create());
    await assert.rejects(cluster.settle(node.actor(name, "1").result()), {
      code: "parked",
      message: /without waiting for "render ann", "render bob"/,
    });
    await cluster.stop(node);
    const fixed = (await alone(cluster, invoices(true))).node.actor(name, "1");
    await cluster.settle(fixed.retry());
    await cluster.settle(fixed.result());
    assert.deepEqual(ran.sort(), ["ann", "bob", "mark"]);
  },
);

type Wait = (name: string, ms: number) => Promise<unknown>;

const down = () => Promise.reject(new Error("down"));

const races: Record<string, (wait: Wait, step: RunStep) => Promise<unknown>> = {
  "Promise.race": (wait) => Promise.race([wait("near", 50), wait("far", 5e3)]),
  "Promise.any": (wait) => Promise.any([wait("near", 50), wait("far", 5e3)]),
  "a caught Promise.all": (wait, step) =>
    Promise.all([step("mail", down), wait("text", 5e3)]).catch(() => {}),
};

for (const [what, race] of Object.entries(races)) {
  test(
    "durable",
    `an order with ${what} is never refunded, and is shipped once after optional`,
    async (cluster) => {
      let parcels = 0;
      const machine = (optional: boolean) => {
        const src = fromSteps(async ({ step }) => {
          const wait: Wait = (name, ms) =>
            step(name, () => cluster.sleep(ms), { optional });
          await race(wait, step);
          await step("ship", () => parcels++);
        });
        const invoke = { src: "src", onDone: "shipped", onError: "refunded" };
        return createMachine(
          {
            initial: "shipping",
            states: { shipping: { invoke }, shipped: {}, refunded: {} },
          },
          { actors: { src } },
        );
      };
      const { node } = await alone(cluster, machine(false));
      await cluster.settle(node.actor(name, "1").create());
      await assert.rejects(cluster.settle(node.actor(name, "1").result()), {
        code: "parked",
      });
      await cluster.stop(node);
      const fixed = await alone(cluster, machine(true));
      await cluster.settle(fixed.node.actor(name, "1").retry());
      await cluster.advance(1_000);
      const { value } = await cluster.settle(fixed.actor.snapshot());
      assert.deepEqual([value, parcels], ["shipped", 1]);
    },
  );
}

test(
  "durable",
  "enqueue rejects if the only host of its type has another store",
  async (cluster) => {
    const shop = await cluster.start();
    const books = await cluster.start({
      durable: { store: new MemoryStore() },
    });
    cluster.host(books, createMachine({ on: { book: {} } }));
    await cluster.meet();
    const refused = { name: "TypeError", message: /desk use another store/ };
    const ledger = shop.actor(name, "1");
    await assert.rejects(
      cluster.settle(ledger.enqueue({ type: "book" })),
      refused,
    );
    const transaction = () => assert.fail("a statement");
    await assert.rejects(
      cluster.settle(ledger.create(undefined, { transaction })),
      refused,
    );
    await cluster.settle(shop.actor("unknown", "1").enqueue({ type: "book" }));
  },
);

for (const [wakesLoops, expected] of [[undefined, 4], [false, 1]] as const) {
  test(
    "saved",
    `with wakesLoops ${wakesLoops}, an idle actor sends ${expected} of 4 reminders`,
    async (cluster) => {
      let reminders = 0;
      const remind = {
        target: "open",
        reenter: true,
        actions: () => reminders++,
      };
      const { actor } = await alone(
        cluster,
        createMachine({
          initial: "new",
          states: {
            new: { on: { assign: "open" } },
            open: { after: { 4_000: remind } },
          },
        }),
        { store: { everyMs: 100, wakesLoops }, idleMs: 500 },
      );
      await cluster.settle(actor.ask({ type: "assign" }));
      await cluster.advance(18_000);
      assert.equal(reminders, expected);
    },
  );
}

for (const kind of ["saved", "keyed"] as const) {
  test(kind, `a ${kind} actor refuses append and logOf`, async (cluster) => {
    const { actor } = await alone(
      cluster,
      createMachine({
        on: {
          say: { actions: append("messages", "hello") },
          read: { actions: ({ self }) => void logOf(self, "messages") },
        },
      }),
    );
    for (const type of ["say", "read"]) {
      await assert.rejects(
        cluster.settle(actor.ask({ type })),
        /Cannot use a log.*Remove the option store/,
      );
    }
  });
}

class Link {}

test(
  "saved",
  "after a failed save, events are rejected until one removes the value",
  async (cluster) => {
    const board = createMachine({
      context: { notes: 0, link: null as Link | null },
      on: {
        write: {
          actions: assign({ notes: ({ context }) => context.notes + 1 }),
        },
        link: { actions: assign({ link: () => new Link() }) },
        unlink: { actions: assign({ link: null }) },
      },
    });
    const { node, actor } = await alone(cluster, board);
    const ask = (type: string) => cluster.settle(actor.ask({ type }));
    await ask("write");
    await ask("link");
    await cluster.advance(1_000);
    await assert.rejects(ask("write"), /can't be saved.*context\.link.*Link/);
    assert.equal((await cluster.contextOf(actor)).notes, 1);
    await ask("unlink");
    await ask("write");
    await cluster.advance(1_000);
    await cluster.stop(node);
    const next = await alone(cluster, board);
    assert.deepEqual(await cluster.contextOf(next.actor), {
      notes: 2,
      link: null,
    });
  },
);

test(
  "saved",
  "an event that an unsavable actor rejects has no effects, and one that mends it has all",
  async (cluster) => {
    const ran: string[] = [];
    const feed = fromCallback(({ receive }) => {
      ran.push("feed");
      receive(() => ran.push("heard"));
      return () => ran.push("closed");
    });
    const charge = fromPromise(() => Promise.resolve(ran.push("charge")));
    const { actor } = await alone(
      cluster,
      createMachine(
        {
          context: { link: null as Link | null },
          initial: "open",
          states: {
            open: {
              invoke: { id: "feed", src: "feed" },
              on: {
                link: { actions: assign({ link: () => new Link() }) },
                tell: { actions: sendTo("feed", { type: "news" }) },
                pay: {
                  target: "paying",
                  actions: [
                    assign({
                      link: ({ context, event }) =>
                        event.mends ? null : context.link,
                    }),
                    () => ran.push("mail"),
                    ({ event }) => event.reply("paid"),
                  ],
                },
              },
            },
            paying: { invoke: { src: "charge", onDone: "paid" } },
            paid: {},
          },
        },
        { actors: { feed, charge } },
      ),
    );
    await cluster.settle(actor.ask({ type: "link" }));
    await cluster.advance(1_000);
    for (const type of ["pay", "tell", "pay"]) {
      await assert.rejects(
        cluster.settle(actor.ask({ type })),
        /can't be saved/,
      );
    }
    assert.deepEqual(ran, ["feed"]);
    const paid = actor.ask({ type: "pay", mends: true });
    assert.equal(await cluster.settle(paid), "paid");
    await cluster.advance(1_000);
    assert.deepEqual(ran.sort(), ["charge", "closed", "feed", "mail"]);
    assert.equal((await cluster.settle(actor.snapshot())).value, "paid");
  },
);

test(
  "saved",
  "the timers of an unsavable actor go on, and its postponed events are checked too",
  async (cluster) => {
    let mails = 0;
    const { actor } = await alone(
      cluster,
      createMachine({
        context: { link: null as Link | null },
        initial: "new",
        states: {
          new: { on: { start: "waiting" } },
          waiting: { on: { cancel: postpone }, after: { 500: "sending" } },
          sending: {
            entry: [() => mails++, assign({ link: () => new Link() })],
            on: { cancel: postpone },
            after: { 1_000: "checking" },
          },
          checking: {
            on: { cancel: "cancelled" },
            after: {
              1_000: { target: "sent", actions: assign({ link: null }) },
            },
          },
          cancelled: {},
          sent: {},
        },
      }),
    );
    await cluster.settle(actor.ask({ type: "start" }));
    await assert.rejects(
      cluster.settle(actor.ask({ type: "cancel" })),
      /can't be saved/,
    );
    await cluster.advance(5_000);
    const { value } = await cluster.settle(actor.snapshot());
    assert.deepEqual([value, mails], ["sent", 1]);
  },
);

// A stop gives up on a simulated clock that stands still, as it does while a database works.
testKinds(
  ["durable"],
  "a stop waits for async actions, and for those that they cause",
  async (cluster) => {
    const written: string[] = [];
    const { node, actor } = await alone(
      cluster,
      createMachine({
        initial: "open",
        states: {
          open: { on: { pay: "paid" } },
          paid: {
            type: "final",
            entry: async () => {
              await cluster.sleep(1_000);
              written.push("audit");
              node.actor("mailer", "1").send({ type: "mail" });
            },
          },
        },
      }),
    );
    const mail = () => cluster.sleep(1_000).then(() => written.push("mail"));
    node.host("mailer", createMachine({ on: { mail: { actions: mail } } }));
    await cluster.settle(actor.ask({ type: "pay" }));
    const startMs = cluster.sim.clock.nowMs();
    await cluster.stop(node);
    assert.deepEqual(written, ["audit", "mail"]);
    assert.ok(cluster.sim.clock.nowMs() - startMs < 3_000);
  },
);

testKinds(
  ["durable"],
  "an action that never ends delays a stop by drain_ms, but not the handover",
  async (cluster) => {
    const hang = () => new Promise(() => {});
    const machine = createMachine({
      on: { pay: { actions: hang }, ping: { actions: () => {} } },
    });
    const { node, actor } = await alone(cluster, machine);
    await cluster.settle(actor.ask({ type: "pay" }));
    const next = await alone(cluster, machine), { clock } = cluster.sim;
    const startMs = clock.nowMs(), stopped = node.stop();
    await cluster.settle(next.actor.ask({ type: "ping" }));
    assert.ok(clock.nowMs() - startMs < 2_000);
    await cluster.settle(stopped);
    assert.equal(Math.round((clock.nowMs() - startMs) / 1_000), 5);
  },
);

for (const [kind, sentence, run] of cases) {
  Deno.test(`${sentence}, in memory`, async () => {
    await using cluster = new Cluster(kind);
    await run(cluster, cluster.store);
  });
}

async function runAll(
  t: Deno.TestContext,
  newPlace: () => Promise<string>,
): Promise<void> {
  for (const [kind, sentence, run] of sampleOf(t.name, cases, 6)) {
    await t.step(sentence, async () => {
      const place = await newPlace();
      await using store = storeAt(place);
      await store.open();
      await using database = new Database(() => storeAt(place));
      await using cluster = new Cluster(kind, { database });
      await run(cluster, store);
    });
  }
  await t.step("a stop waits for an async action", async () => {
    const durable = { store: await newPlace(), lease_ms: patienceMs };
    await using node = await startNode({
      topologies: {},
      drain_ms: patienceMs,
      durable,
    });
    let isWritten = false;
    const audit = () => sleep(300).then(() => isWritten = true);
    node.host(name, createMachine({ on: { pay: { actions: audit } } }));
    await node.actor(name, "1").ask({ type: "pay" }, { timeoutMs: patienceMs });
    await node.stop();
    assert.ok(isWritten);
  });
}

Deno.test("on SQLite", async (t) => {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  let count = 0;
  const newPlace = () => Promise.resolve(`${folder}/${count++}.db`);
  await runAll(t, newPlace);
});

Deno.test("on PostgreSQL", { ignore: needs("postgres") }, async (t) => {
  await using server = await PostgresServer.start();
  await runAll(t, () => server.newSchema());
});
