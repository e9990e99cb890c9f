/** Steady statements for a server that refuses connections. The test plays the server. */
import assert from "node:assert/strict";
import FakeTimers from "@sinonjs/fake-timers";
import type { Limit } from "../../src/durable/store/postgres/postgres_cancel.ts";
import { StatementQueue } from "../../src/durable/store/postgres/postgres_queue.ts";

const full = Object.assign(new Error("too many"), { code: "53300" });
const starting = Object.assign(new Error("starting up"), { code: "57P03" });
const connectMs = 5_000, refusalMs = 80, deadlineMs = 16_000;

interface Traffic {
  /** The server's answer to each connection beyond those that are `open`. */
  readonly refusal: Error;
  readonly open?: number;
  /** How long the nth statement with a connection takes. */
  readonly takesMs?: (n: number) => number;
  readonly everyMs: number;
}

/** Sends statements for 40 s of fake time. Returns the errors, and the longest time until one. */
async function failuresOf(
  { refusal, open = 0, takesMs = () => 5, everyMs }: Traffic,
): Promise<{ errors: unknown[]; slowestMs: number }> {
  const clock = FakeTimers.install({
    toFake: ["setTimeout", "clearTimeout", "performance"],
  });
  using _ = { [Symbol.dispose]: () => void clock.uninstall() };
  const sleep = (ms: number) => new Promise((done) => setTimeout(done, ms));
  let served = 0, unsettled = 0, slowestMs = 0;
  const query = async (_: unknown, limit: Limit): Promise<[]> => {
    if (open === 0) {
      await sleep(refusalMs);
      limit.isRefused = true;
      throw refusal;
    }
    open--;
    limit.isConnected = true;
    await sleep(takesMs(served++));
    limit.isConnected = false;
    open++;
    return [];
  };
  const queue = new StatementQueue(query, 8, connectMs), errors = new Set();
  for (let atMs = 0; atMs < 40_000; atMs += everyMs) {
    unsettled++;
    queue.run({ text: "" }, 10_000, false).catch((error) => {
      errors.add(error.message);
      slowestMs = Math.max(slowestMs, clock.now - atMs);
    }).finally(() => unsettled--);
    await clock.tickAsync(everyMs);
  }
  await clock.tickAsync(2 * deadlineMs);
  assert.equal(unsettled, 0);
  return { errors: [...errors], slowestMs };
}

const outages: Record<string, Traffic & { withinMs: number }> = {
  "starts up": { refusal: starting, everyMs: 40, withinMs: 1_000 },
  // When the traffic ends, the rest are refused one after the other.
  "is full": { refusal: full, everyMs: 40, withinMs: 2 * connectMs },
  "refuses more slowly than statements come": {
    refusal: starting,
    everyMs: 10,
    withinMs: deadlineMs + refusalMs,
  },
  "has one connection, which is far too slow": {
    refusal: full,
    open: 1,
    takesMs: () => 9_000,
    everyMs: 40,
    withinMs: deadlineMs + refusalMs,
  },
};

for (const [what, traffic] of Object.entries(outages)) {
  Deno.test(`under steady traffic, statements fail in time if the server ${what}`, async () => {
    const { errors, slowestMs } = await failuresOf(traffic);
    assert.equal(errors[0], traffic.refusal.message);
    assert(slowestMs <= traffic.withinMs, `${slowestMs} ms`);
  });
}

Deno.test("open connections serve all statements, also after a lock has held them for 7 s", async () => {
  const takesMs = (n: number): number => n < 2 ? 7_000 : 50;
  for (const refusal of [full, starting]) {
    const traffic = { refusal, open: 2, takesMs, everyMs: 40 };
    assert.deepEqual((await failuresOf(traffic)).errors, []);
  }
});
