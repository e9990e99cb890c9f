/**
 * A host of one durable actor, or the node that calls it. Takes its role, the port of EPMD and the URL of the database.
 *
 * The caller reads a `Rush` from each line of its input, and prints the `Figures`. Both print the events that mean trouble,
 * and answer a line that begins with `heap` with their heap after a garbage collection, in MB.
 *
 * @module
 */
import assert from "node:assert/strict";
import process from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import {
  type ActorError,
  type ByKey,
  fromHandlers,
  type Node,
  startNode,
} from "rookery";
import { PostgresStore } from "rookery/durable";

export interface Rush {
  /** `cpu` computes for 10 ms, and `work` awaits a step of 20 ms. */
  readonly type: "cpu" | "work";
  readonly hasIds: boolean;
  /** The rate of asks, as a multiple of the capacity. */
  readonly factor: number;
  readonly seconds: number;
}

export interface Figures {
  /** Answers a second for 64 patient callers. */
  readonly capacity: number;
  /** Answers in time, in percent of that: in the whole rush, and in its second half. */
  readonly goodput: number;
  readonly lateGoodput: number;
  readonly timeouts: number;
  /** Effects whose callers have got no answer. */
  readonly lateEffects: number;
  /** From the end of the rush to the next answer. */
  readonly recoveryMs: number;
  /** The slowest ask to another actor. */
  readonly coldMs: number;
}

const timeoutMs = 3_000, patient = { timeoutMs: 60_000 };
const trouble = new Set(["node_down", "lease_lost", "lease_revoked"]);

const shop = fromHandlers({
  context: { sold: 0 },
  handlers: {
    look: ({ context }): number => context.sold,
    cpu({ context }): number {
      const untilMs = performance.now() + 10;
      while (performance.now() < untilMs);
      return ++context.sold;
    },
  },
  work: {
    async work({ context, step }): Promise<number> {
      await step("charge", () => sleep(20));
      return ++context.sold;
    },
  },
});

const [role, epmdPort, url] = process.argv.slice(2);
const store = role === "host" &&
  new PostgresStore(new pg.Pool({ connectionString: url }));
const node: Node<{ shop: ByKey<typeof shop> }> = await startNode(
  {
    name: `${role}@127.0.0.1`,
    topologies: {},
    warnings: false,
    distribution: { cookie: "the cookie of this bench", epmd_port: +epmdPort! },
    ...store && { durable: { store } },
  },
  undefined,
  ({ type }) => void (trouble.has(type) && console.log(`trouble ${type}`)),
);
if (store) node.host("shop", shop);
else await node.connect("host@127.0.0.1");
console.log("ready");
createInterface({ input: process.stdin }).on("line", async (line) => {
  if (line.startsWith("heap")) {
    (globalThis as unknown as { gc(): void }).gc();
    console.log(`${line}: ${process.memoryUsage().heapUsed / 1e6}`);
  } else console.log(JSON.stringify(await measure(JSON.parse(line))));
});

async function measure(rush: Rush): Promise<Figures> {
  const { type, hasIds, factor, seconds } = rush, key = `${type} ${hasIds}`;
  const hot = node.actor("shop", key), cold = node.actor("shop", "cold");
  let calls = 0;
  const buy = (options: object): Promise<number> =>
    hot.ask({ type }, { ...options, ...hasIds && { id: `order ${calls++}` } });
  const capacity = await capacityOf(() => buy(patient));
  const soldBefore = await hot.ask({ type: "look" }, patient);
  console.log("rush");

  const startMs = performance.now(), rushMs = 1_000 * seconds;
  const passedMs = (): number => performance.now() - startMs;
  let answers = 0, inTime = 0, inSecondHalf = 0, timeouts = 0, coldMs = 0;
  const open = new Set<Promise<unknown>>();
  const follow = (call: Promise<unknown>): void =>
    void open.add(call = call.then(() => open.delete(call)));
  const answered = (): void => {
    answers++;
    if (passedMs() > rushMs) return;
    inTime++;
    if (passedMs() > rushMs / 2) inSecondHalf++;
  };
  const failed = (error: ActorError): void => {
    if (error.code === "timeout") timeouts++;
    else if (error.code !== "busy") throw error;
  };
  for (let nextMs = 0, probeMs = 0; passedMs() < rushMs; await sleep(2)) {
    for (
      ;
      nextMs <= passedMs();
      nextMs += -Math.log(1 - Math.random()) * 1_000 / (factor * capacity)
    ) {
      follow(buy({ timeoutMs }).then(answered, failed));
    }
    if (passedMs() < probeMs) continue;
    const askedMs = passedMs();
    probeMs = askedMs + 500;
    follow(
      cold.ask({ type: "look" }, patient)
        .then(() => coldMs = Math.max(coldMs, passedMs() - askedMs)),
    );
  }
  await hot.ask({ type: "look" }, patient);
  const recoveryMs = passedMs() - rushMs;
  await Promise.all(open);
  const lateEffects = await hot.ask({ type: "look" }, patient) - soldBefore -
    answers;
  assert(lateEffects >= 0 && lateEffects <= timeouts, "busy, but processed");
  const percent = 100 / (capacity * seconds);
  return {
    capacity,
    goodput: inTime * percent,
    lateGoodput: 2 * inSecondHalf * percent,
    timeouts,
    lateEffects,
    recoveryMs,
    coldMs,
  };
}

/** Measures the second of two rounds. */
async function capacityOf(ask: () => Promise<unknown>): Promise<number> {
  let rate = 0;
  for (const ms of [1_000, 4_000]) {
    const startMs = performance.now();
    let count = 0;
    await Promise.all(Array.from({ length: 64 }, async () => {
      for (; performance.now() < startMs + ms; count++) await ask();
    }));
    rate = 1_000 * count / (performance.now() - startMs);
  }
  return rate;
}
