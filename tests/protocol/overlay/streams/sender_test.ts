import assert from "node:assert/strict";
import { Sender } from "../../../../src/protocol/overlay/streams/sender.ts";
import { Window } from "../../../../src/protocol/overlay/streams/window.ts";
import type { DataFrame } from "../../../../src/wire/gossiperl/frames.ts";
import { ack, eventOf, us } from "./frames.ts";

/** A sender with the recipients 1 and 2. */
function sending() {
  const sent: DataFrame[] = [];
  const dropped: string[] = [];
  const sender = new Sender({
    session: () => us,
    isMulticast: () => true,
    frameBytesMax: () => 1_000,
    send: (frame) => void sent.push(frame),
    dropped: ({ id }) => void dropped.push(id),
  });
  function run(nowMs = 0): DataFrame[] {
    sender.run(nowMs);
    sender.settle(nowMs);
    return sent.splice(0);
  }
  const [stream, other] = [sender.open(1), sender.open(2)];
  const add = (atMs = 0, bytes = 1) =>
    sender.add(eventOf("e", bytes), [stream], atMs);
  return { sender, stream, other, dropped, add, run };
}

Deno.test("an event without recipients is not kept", () => {
  const { sender } = sending();
  sender.add(eventOf("e"), [], 0);
  assert.deepEqual([sender.pending(), sender.bytes], [[], 0]);
});

Deno.test("a batch has up to 32 events of about the same age", () => {
  const { add, run } = sending();
  for (let n = 0; n < 33; n++) add();
  add(500);
  assert.deepEqual(
    run(500).map(({ recipients }) => recipients[0]!.mask >>> 0),
    [2 ** 32 - 1, 1, 1],
  );
});

Deno.test("a large event counts once in the backlog, and is handed over once", () => {
  const { sender, stream, add, run } = sending();
  add(0, 5_000);
  run();
  assert.deepEqual([stream.backlog(), sender.take(stream).length], [1, 1]);
});

Deno.test("only the last segment of an occasional large event asks for an acknowledgement", () => {
  const { add, run } = sending();
  add(0, 2_500);
  assert.deepEqual(run().map(({ wantsAck }) => wantsAck), [false, false, true]);
});

Deno.test("nothing is dropped while there is room", () => {
  const { sender, dropped, add, run } = sending();
  add();
  run();
  assert(sender.makeRoom(sender.bytes + 1, 9_000));
  assert.deepEqual(dropped, []);
});

Deno.test("young events are not replaced", () => {
  const { sender, add, run } = sending();
  add();
  run();
  assert.deepEqual([1_999, 2_000].map((ms) => sender.makeRoom(1, ms)), [
    false,
    true,
  ]);
});

Deno.test("two gaps in a row are one", () => {
  const { sender, stream, run } = sending();
  sender.addGap(stream);
  sender.addGap(stream);
  assert.deepEqual(run().length, 1);
});

Deno.test("a flush waits two seconds for a silent recipient", () => {
  const { sender, add, run } = sending();
  let settled = 0;
  add();
  sender.whenSettled(() => settled++);
  run();
  run(1_999);
  assert.deepEqual([settled, sender.hasAbsent(1_999)], [0, false]);
  run(2_000);
  assert.deepEqual([settled, sender.hasAbsent(2_000)], [1, true]);
});

Deno.test("a flush waits for inherited events, but not for later ones", () => {
  for (const earlier of [[], [{ event: eventOf("old"), atMs: 0 }]]) {
    const { sender, other, add, run } = sending();
    let isSettled = false;
    sender.whenSettled(() => isSettled = true);
    add();
    sender.addEarlier(earlier, other);
    run();
    assert.deepEqual(isSettled, earlier.length === 0);
  }
});

Deno.test("time in which the program was too busy to read doesn't count as silence", () => {
  const { sender, stream, add, run } = sending();
  add();
  run();
  sender.readsUntilMs = 500;
  assert(!stream.isAbsent(9_000));
  sender.readsAgain(9_000);
  assert.deepEqual([10_499, 10_500].map((ms) => stream.isAbsent(ms)), [
    false,
    true,
  ]);
});

Deno.test("silence ends when nothing waits any more", () => {
  const { sender, stream, add, run } = sending();
  add();
  run();
  sender.take(stream);
  add(5_000);
  assert(run(5_000)[0]!.segment);
});

Deno.test("a timeout sends a probe, whose pauses grow to a second and shrink with an answer", () => {
  const { sender, stream, add, run } = sending();
  add();
  run();
  assert.deepEqual(
    [run(29), run(30).map(({ segment }) => segment)],
    [[], [undefined]],
  );
  for (let n = 0; n < 20; n++) run(stream.probeAtMs);
  const nowMs = stream.probeAtMs;
  const { timestampUs } = run(nowMs)[0]!;
  assert.deepEqual(Math.round(stream.probeAtMs - nowMs), 1_000);
  sender.acknowledge(stream, ack(1, us, { timestampUs, kept: 0 }), nowMs);
  assert.deepEqual(Math.round(stream.probeAtMs - nowMs), 30);
});

Deno.test("a segment that requests no acknowledgement is followed by a probe after 20 ms", () => {
  const { sender, stream, add, run } = sending();
  add();
  run();
  sender.acknowledge(stream, ack(1, us), 1);
  add(2);
  assert.deepEqual([run(2)[0]!.wantsAck, stream.probeAtMs], [false, 22]);
});

Deno.test("a window forgets its shortest round trip after eight of them", () => {
  const window = new Window();
  window.measure(1, 0);
  const sizes = [239, 240].map((nowMs) => {
    window.measure(20, nowMs);
    window.adjust(1, 0, 900);
    return window.size;
  });
  assert.deepEqual(sizes, [32, 33]);
});

Deno.test("a sender is idle once all is acknowledged", () => {
  const { sender, stream, add, run } = sending();
  add();
  run();
  assert(!sender.isIdle);
  sender.acknowledge(stream, ack(1, us), 1);
  run(1);
  assert(sender.isIdle);
});

Deno.test("an event whose recipients would push a batch beyond one packet begins the next", () => {
  const { sender, add, run } = sending();
  add(0, 400);
  const many = Array.from({ length: 20 }, (_, n) => sender.open(10 + n));
  sender.add(eventOf("e", 400), many, 0);
  assert.deepEqual(run().map(({ recipients }) => recipients.length), [1, 20]);
});
