/**
 * The limits of an outbox.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  checkRoom,
  loadOf,
  OutboxFull,
} from "../../src/durable/format/outbox_room.ts";
import type { Outgoing } from "../../src/durable/format/record.ts";

type Events = readonly Omit<Outgoing, "n">[];

function events(
  count: number,
  length = 1,
  signal?: Outgoing["signal"],
): Events {
  return Array(count).fill({ to: "a/1", event: "x".repeat(length), signal });
}

function numbered(all: Events): Outgoing[] {
  return all.map((sent, at) => ({ ...sent, n: at + 1 }));
}

function verdict(stored: Events, added: Events, sender: Events = []): string {
  try {
    checkRoom(
      numbered([...stored, ...added]),
      stored.length,
      loadOf(numbered(sender)),
    );
    return "fits";
  } catch (error) {
    assert.ok(error instanceof RangeError);
    return error instanceof OutboxFull ? "waits" : "never";
  }
}

Deno.test("a step fits into an outbox, waits for room, or can never fit", () => {
  assert.equal(verdict(events(999), events(1)), "fits");
  assert.equal(verdict(events(1_000), events(1)), "waits");
  assert.equal(verdict(events(1, 999_999), events(1)), "fits");
  assert.equal(verdict(events(1, 999_999), events(1, 2, "start")), "waits");
  assert.equal(verdict(events(1), events(1_001), events(1_000)), "never");
  assert.equal(verdict(events(2_000), events(1, 1, "stop")), "fits");
});

Deno.test("the largest step waits only if its recipient is fuller than its sender", () => {
  for (const step of [events(1_000), events(1, 1_000_000)]) {
    for (const outbox of [events(118), events(3_000), events(7, 300_001)]) {
      assert.equal(verdict(outbox, step, outbox), "fits");
    }
  }
  assert.equal(verdict(events(119), events(1_000), events(118)), "waits");
});
