/**
 * Full outboxes on real databases, after an upgrade from 0.7.0.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Node } from "rookery";
import {
  type AnyEventObject,
  type AnyStateMachine,
  assign,
  createMachine,
  sendTo,
} from "xstate";
import { checkOutRelease, needsRelease } from "../compat/checkout.ts";
import { storeAt } from "../compat/databases.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { patienceMs } from "../support/netns_process.ts";
import { PostgresServer } from "../support/postgres.ts";
import { range } from "./sites.ts";
import { today, type Version, versionIn } from "./versions.ts";

/** The only release in which full outboxes wait for each other. */
const deadlocking = "ae44b8c5";

/** An outbox has room for three of these. */
const text = "x".repeat(300_000);
const patient = { timeoutMs: patienceMs };

function start(version: Version, store: string): Promise<Node> {
  return version.startNode({
    topologies: {},
    warnings: false,
    durable: { store },
  });
}

/** Passes items on while they have hops left, and then lists them. */
function relay(
  version: Version,
  to: string,
  child?: string,
  firstItems: readonly number[] = [],
): AnyStateMachine {
  const target = to === child ? to : version.refTo(to, "1");
  return createMachine(
    {
      context: { items: [] as number[] },
      ...child && { invoke: { id: child, src: "child" } },
      entry: firstItems.map((n) =>
        sendTo(target, { type: "item", n, hops: 2, text })
      ),
      on: {
        item: [{
          guard: ({ event }) => event.hops > 0,
          actions: sendTo(
            target,
            ({ event }) => ({
              ...event,
              hops: (event as AnyEventObject).hops - 1,
              text,
            }),
          ),
        }, {
          actions: assign({
            items: ({ context, event }) => [...context.items, event.n],
          }),
        }],
      },
    },
    { actors: child ? { child: version.fromDurable(child) } : {} },
  );
}

async function checkArrival(
  node: Node,
  type: string,
  count: number,
): Promise<void> {
  const { context } = await node.actor(type, "1").waitFor(
    ({ context }) => context.items.length >= count,
    patient,
  );
  assert.deepEqual(context.items, range(count));
}

/** Waits until the outbox of the only actor of each type has so many events. */
async function untilOutboxes(
  source: string,
  counts: Readonly<Record<string, number>>,
): Promise<void> {
  await using store = storeAt(source);
  // A migration would lock the old node out.
  await store.openExisting();
  await eventually(async () => {
    for (const [type, count] of Object.entries(counts)) {
      const [actor] = await store.list({ type, limit: 1 });
      const { bookkeeping } = JSON.parse((await store.load(actor!.id))!.state);
      assert.equal(bookkeeping.outbox.length, count, type);
    }
  });
}

async function checkUpgrade(old: Version, store: string): Promise<void> {
  for (const version of [old, today]) {
    await using node = await start(version, store);
    node.host("parent", relay(version, "child", "child"));
    if (version === old) {
      for (const n of range(3)) {
        await node.actor("parent", "1").ask(
          { type: "item", n: n + 3, hops: 4 },
          patient,
        );
      }
    }
    // The child starts with a full outbox, while that of its parent is full too.
    node.host("child", relay(version, "parent", undefined, range(3)));
    if (version === old) await untilOutboxes(store, { parent: 3, child: 3 });
    else await checkArrival(node, "parent", 6);
  }
}

const folder = Deno.realPathSync(Deno.makeTempDirSync());
Deno.test.afterAll(() => Deno.removeSync(folder, { recursive: true }));

for (const kind of ["SQLite", "PostgreSQL"]) {
  Deno.test({
    name: `a store that has deadlocked drains after the upgrade, on ${kind}`,
    ignore: needsRelease(deadlocking) ||
      kind === "PostgreSQL" && needs("postgres"),
  }, async () => {
    await using stack = new AsyncDisposableStack();
    checkOutRelease(folder, deadlocking);
    const old = await versionIn(folder);
    const store = kind === "SQLite"
      ? `${folder}/store.db`
      : await stack.use(await PostgresServer.start()).newSchema();
    await checkUpgrade(old, store);
  });
}
