import assert from "node:assert/strict";
import { QueueLedger } from "../../src/durable/host/queue_ledger.ts";
import { Reservation } from "../../src/durable/host/reservation.ts";
import type { QueueState } from "../../src/ports/queues.ts";
import { VirtualClock } from "../../src/sim/mod.ts";

function setUp() {
  const clock = new VirtualClock(), log: unknown[] = [];
  const reservation = new Reservation(clock, () => log.push("hurry"));
  /** A round of the queue, up to the write of its ledger. */
  const round = (hasWaiting: boolean, lease = "a.1") => {
    const state = { hasWaiting, nowMs: clock.nowMs(), running: new Map() };
    const read = { ...state, leases: [lease] } as unknown as QueueState;
    const ledger = new QueueLedger(read, { concurrency: 100 });
    const start = reservation.start();
    reservation.see(start, read);
    const about = { lease, most: 50, isCrowded: false };
    const written = reservation.resize(start, ledger, read, about);
    return { written, places: ledger.places.get(lease) };
  };
  const open = () => {
    reservation.take("a.1");
    round(true).written!();
    round(false);
  };
  return { clock, log, reservation, round, open };
}

Deno.test("new places are used only once their ledger is written, and not if the reservation was closed meanwhile", () => {
  for (const isClosed of [false, true]) {
    const { reservation, round } = setUp();
    assert.equal(reservation.take("a.1"), undefined);
    const { written, places } = round(true);
    assert.deepEqual([places, reservation.isOpen], [10, false]);
    if (isClosed) reservation.close();
    written!();
    assert.equal(reservation.take("a.1") === undefined, isClosed);
  }
});

Deno.test("places don't pass to the next lease", () => {
  const { reservation, round, open } = setUp();
  open();
  reservation.take("a.1");
  assert.equal(round(false, "a.2").places, 0);
});

Deno.test("places are given back after a second without work, except those whose tickets aren't stored yet", () => {
  const { clock, reservation, round, open } = setUp();
  open();
  reservation.take("a.1");
  reservation.take("a.1")!.stored();
  assert.equal(round(false).places, 10);
  clock.advance(1_000);
  assert.deepEqual([round(false).places, reservation.isOpen], [1, false]);
});

Deno.test("appends that a waiting ticket holds back ask for one round, and go on once none waits", () => {
  const { clock, log, reservation, round, open } = setUp();
  open();
  reservation.alert();
  for (const _ of [1, 2]) reservation.whenClear((may) => log.push(may));
  assert.deepEqual(log, ["hurry"]);
  round(false);
  assert.deepEqual([log, clock.timersWaiting], [["hurry", true, true], 0]);
});

Deno.test("a queue that can't reserve as many places as are asked for reserves none", () => {
  const { reservation, round } = setUp();
  for (let left = 60; left > 0; left--) reservation.take("a.1");
  assert.deepEqual(round(true), { written: undefined, places: 0 });
});
