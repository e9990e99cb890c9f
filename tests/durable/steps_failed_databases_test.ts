/**
 * A hosted function that has failed, and ignored events that are kept, with their commands on real databases.
 *
 * @module
 */
import assert from "node:assert/strict";
import { startNode } from "rookery";
import { fromSteps } from "rookery/durable";
import { assign, createMachine } from "xstate";
import { ran } from "../cli/client_world.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { patienceMs } from "../support/netns_process.ts";
import { PostgresServer } from "../support/postgres.ts";

const patient = { timeoutMs: patienceMs };

async function start(store: string, isFixed: boolean) {
  const node = await startNode({
    topologies: {},
    warnings: false,
    durable: { store, lease_ms: patienceMs },
  });
  const trip = fromSteps(async ({ step }) => {
    const pay = () => {
      if (isFixed) return "paid";
      throw Object.assign(new Error("Card declined"), { code: 402 });
    };
    try {
      return await step("pay", pay, { attempts: 1 });
    } catch (error) {
      await step("void", () => {});
      throw error;
    }
  });
  const book = assign(() => isFixed ? {} : assert.fail("no price"));
  const order = createMachine({
    initial: "open",
    states: {
      open: { on: { pay: { target: "paid", actions: book } } },
      paid: { on: { ship: "shipped" } },
      shipped: { on: isFixed ? { rate: "rated" } : {} },
      rated: { type: "final" },
    },
  });
  node.host("trip", trip);
  node.host("order", order, { requireCreate: true });
  return node;
}

async function command(store: string, ...words: string[]): Promise<string> {
  const { code, out, err } = await ran(
    ["durable", ...words, "--store", store],
    () => assert.fail("a request"),
  );
  assert.equal(code, 0, err);
  return out.join("\n");
}

function onEachStore(name: string, run: (store: string) => Promise<void>) {
  Deno.test(`${name}, on SQLite`, async () => {
    await using stack = new AsyncDisposableStack();
    const folder = await Deno.makeTempDir();
    stack.defer(() => Deno.remove(folder, { recursive: true }));
    await run(`${folder}/a.db`);
  });
  const ignore = needs("postgres");
  Deno.test({ name: `${name}, on PostgreSQL`, ignore }, async () => {
    await using server = await PostgresServer.start();
    await run(await server.newSchema());
  });
}

onEachStore(
  "a failure outlasts its node until a retry reopens it",
  async (store) => {
    const declined = { message: "Card declined", code: 402 };
    for (const isFixed of [false, true]) {
      await using node = await start(store, isFixed);
      await node.actor("trip", "1").create(undefined, patient);
      await assert.rejects(node.actor("trip", "1").result(patient), declined);
    }
    assert.match(
      await command(store, "list", "trip", "--state", "failed"),
      /trip\/1 +done +failed .* Has failed: Card declined/,
    );
    assert.match(await command(store, "counts"), /trip +done +failed +1/);
    assert.match(await command(store, "why", "trip/1"), /pay +failed, final/);
    assert.match(
      await command(store, "history", "trip/1"),
      /^Has failed: Card/,
    );
    assert.equal(
      await command(store, "retry", "--all", "trip"),
      "0 of 0 actors",
    );
    await command(store, "retry", "trip/1", "--step", "pay");
    await using node = await start(store, true);
    assert.equal(await node.actor("trip", "1").result(patient), "paid");
  },
);

onEachStore(
  "early, dependent and unknown events can be delivered after a fix",
  async (store) => {
    const kept = (count: number) =>
      eventually(async () => {
        const text = await command(store, "refused", "order", "--json");
        assert.equal(JSON.parse(text).length, count);
      });
    const keys = ["early", "created"];
    {
      await using node = await start(store, false);
      await node.actor("order", "created").create(undefined, patient);
      for (const key of keys) {
        for (const type of ["pay", "ship", "rate"]) {
          await node.actor("order", key).enqueue({ type });
        }
      }
      await kept(6);
    }
    await using node = await start(store, true);
    await node.actor("order", "early").create(undefined, patient);
    await command(store, "refused", "order", "--retry", "--all");
    for (const key of keys) await node.actor("order", key).result(patient);
    await kept(0);
  },
);
