import assert from "node:assert/strict";
import { Wakeups } from "../../src/durable/host/wakeups.ts";
import { VirtualClock } from "../../src/sim/mod.ts";

/** Wake-ups after a search that has found nothing, and whose successor comes in 5 s. */
async function setUp() {
  const clock = new VirtualClock(), startMs = clock.wallMs();
  const log: string[] = [];
  const wakeups = new Wakeups({
    clock,
    find: () => Promise.resolve([]),
    isWanted: () => true,
    wake: (id) => void log.push(`${id} at ${clock.wallMs() - startMs}`),
    isWorking: () => false,
    hurry: () => log.push("hurry"),
  });
  await wakeups.scan(5_000);
  const at = (id: string, ms: number) => wakeups.at(id, startMs + ms);
  return { clock, log, at };
}

Deno.test("an actor is woken once, at the earliest of its times", async () => {
  const { clock, log, at } = await setUp();
  for (const ms of [2_000, 1_000, 3_000]) at("m/1", ms);
  await clock.advanceAsync(5_000);
  assert.deepEqual(log, ["m/1 at 1000"]);
});

Deno.test("an actor that a later search will find has no timer", async () => {
  const { clock, at } = await setUp();
  at("m/1", 60_000);
  assert.equal(clock.timersWaiting, 0);
});

Deno.test("if too many actors wait for their time, the next search is asked for once", async () => {
  const { log, at } = await setUp();
  for (let key = 0; key < 10_000; key++) at(`m/${key}`, 1_000);
  assert.deepEqual(log, []);
  for (const id of ["m/a", "m/b"]) at(id, 1_000);
  assert.deepEqual(log, ["hurry"]);
});
