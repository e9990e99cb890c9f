import assert from "node:assert/strict";
import { Seen } from "../../../../src/protocol/overlay/seen.ts";
import {
  Duplicates,
  EventIds,
} from "../../../../src/protocol/overlay/streams/event_ids.ts";
import { eventOf } from "./frames.ts";

function eventsOf(...types: string[]) {
  const ids = new EventIds(() => "0000001a-2222-4333-8444-555555555555", 7);
  return types.map((type) => ids.eventOf(type, new Uint8Array(0)));
}

Deno.test("ids are UUIDs that count up, and end with the session", () => {
  assert.deepEqual(eventsOf("t", "u").map(({ id }) => id), [
    "00000001-726b-8333-8444-555500000007",
    "00000002-726b-8333-8444-555500000007",
  ]);
});

Deno.test("an event is new if it is later than all of its publisher and type", () => {
  const [first, second, third] = eventsOf("t", "u", "u");
  const duplicates = new Duplicates(new Seen());
  assert.deepEqual(
    [third, first, second, third].map((event) => duplicates.isNew(event!, 0)),
    [true, true, false, false],
  );
});

Deno.test("an envelope and a stream don't both deliver an event", () => {
  const streamed = eventsOf("t")[0]!;
  for (
    const copies of [
      [streamed, eventOf(streamed.id)],
      [eventOf(streamed.id), streamed],
    ]
  ) {
    const duplicates = new Duplicates(new Seen());
    assert.deepEqual(copies.map((event) => duplicates.isNew(event, 0)), [
      true,
      false,
    ]);
  }
});
