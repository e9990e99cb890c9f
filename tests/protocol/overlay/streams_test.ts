import assert from "node:assert/strict";
import * as fc from "fast-check";
import { Redelivery } from "../../../src/protocol/overlay/redelivery.ts";
import {
  OwnPages,
  PagesCopy,
} from "../../../src/protocol/overlay/streams/pages.ts";
import {
  reassemblyBytesMax,
  Receiver,
} from "../../../src/protocol/overlay/streams/receiver.ts";
import { Sender } from "../../../src/protocol/overlay/streams/sender.ts";
import { Window } from "../../../src/protocol/overlay/streams/window.ts";
import type {
  AckFrame,
  DataFrame,
  PageFrame,
} from "../../../src/wire/gossiperl/frames.ts";
import { brokenInvariants } from "../../support/stream_invariants.ts";

const eventOf = (number: number, size = 10) => ({
  id: String(number),
  payloadType: "t",
  payload: new Uint8Array(size).fill(number),
});

/** A sender and a receiver, and the frames between them. */
function connected() {
  const frames: (DataFrame | AckFrame)[] = [];
  const got: (number | "gap")[] = [];
  const dropped = new Set<number>();
  const send = (frame: DataFrame | AckFrame) => void frames.push(frame);
  const sender = new Sender({
    session: () => 1,
    isMulticast: () => true,
    frameBytesMax: () => 1_000,
    send,
    dropped: ({ id }) => dropped.add(Number(id)),
  });
  const receiver = new Receiver({
    session: () => 2,
    send,
    arrived({ id, payload }) {
      assert(payload.every((byte) => byte === Number(id) % 256));
      got.push(Number(id));
    },
    missed: () => got.push("gap"),
  });
  const stream = sender.open(2);
  const deliver = (frame: DataFrame | AckFrame, nowMs: number) =>
    frame.kind === "ack"
      ? sender.acknowledge(stream, frame, nowMs)
      : receiver.receive(frame, frame.recipients[0]!, nowMs);
  return { frames, got, dropped, sender, receiver, stream, deliver };
}

Deno.test("whatever happens to frames, events arrive once and in order, or both sides report their loss", async () => {
  const action = fc.constantFrom(
    "publish",
    "wait",
    "deliver",
    "deliver",
    "copy",
    "lose",
    "expire",
  );
  const steps = fc.array(fc.tuple(action, fc.nat(3_000)), {
    size: "large",
    maxLength: 120,
  });
  await fc.assert(
    fc.property(steps, (actions) => {
      const { frames, got, dropped, sender, receiver, stream, deliver } =
        connected();
      let nowMs = 0;
      let count = 0;
      for (const [what, number] of actions) {
        const frame = frames[number % frames.length];
        if (what === "publish") {
          sender.add(eventOf(count++, number), [stream], nowMs);
        } else if (what === "wait") {
          nowMs += number;
        } else if (what === "expire") {
          sender.expire(number, "expired", nowMs);
        } else if (frame) {
          if (what !== "copy") frames.splice(frames.indexOf(frame), 1);
          if (what !== "lose") deliver(frame, nowMs);
        }
        sender.run(nowMs);
        assert.deepEqual(brokenInvariants({ sender, receiver }), []);
      }
      for (let round = 0; round < 200 && !sender.isIdle; round++) {
        sender.run(nowMs += 100);
        for (const frame of frames.splice(0)) deliver(frame, nowMs);
      }
      assert(sender.isIdle);
      assert.deepEqual([sender.bytes, receiver.bytes], [0, 0]);
      let next = 0;
      [...got, count].forEach((number, index) => {
        if (number === "gap") return assert(dropped.size > 0);
        assert(number >= next, "once and in order");
        for (; next < number; next++) {
          assert(
            dropped.has(next) && got[index - 1] === "gap",
            `event ${next} vanishes`,
          );
        }
        next++;
      });
    }),
    { numRuns: 500 },
  );
});

Deno.test("senders of incomplete batches share a limited memory, and a stalled one makes room", () => {
  const { frames, got, sender, receiver, stream, deliver } = connected();
  sender.add(eventOf(1, 1_000_000), [stream], 0);
  sender.run(0);
  const [first, , third] = frames.splice(0) as DataFrame[];
  for (let from = 10; from < 100; from++) deliver({ ...first!, from }, 0);
  assert(receiver.bytes > reassemblyBytesMax - 1_000_100);
  for (let from = 100; from < 2_000; from++) deliver({ ...third!, from }, 0);
  assert(receiver.bytes <= reassemblyBytesMax);
  frames.length = 0;
  for (let nowMs = 0; nowMs < 20_000; nowMs += 50) {
    if (nowMs === 9_000) assert.deepEqual(got, []);
    sender.run(nowMs);
    for (const frame of frames.splice(0)) deliver(frame, nowMs);
  }
  assert.deepEqual([got, receiver.bytes], [[1], 0]);
});

Deno.test("a window grows only while it is the limit and no queue forms, and shrinks with losses", () => {
  const window = new Window();
  const sizeAfter = (tookMs: number, lost: number, queued: number) => {
    window.measure(tookMs, 0);
    window.adjust(16, lost, queued);
    return window.size;
  };
  assert.equal(sizeAfter(50, 0, 20), 32);
  assert.equal(sizeAfter(50, 0, 900), 48);
  assert.equal(sizeAfter(200, 0, 900), 48);
  assert.equal(sizeAfter(200, 2, 900), 32);
  assert.equal(sizeAfter(200, 9, 900), 16);
  for (let n = 0; n < 40; n++) sizeAfter(50, 0, 900);
  assert.equal(window.size, 512);
});

Deno.test("a complete copy of pages has exactly the subscriptions, however pages were lost and reordered", async () => {
  const steps = fc.array(
    fc.tuple(
      fc.constantFrom("add", "add", "remove", "deliver", "request"),
      fc.nat(40),
    ),
    { size: "large", maxLength: 200 },
  );
  await fc.assert(fc.property(steps, (actions) => {
    const pages = new OwnPages();
    const copy = new PagesCopy();
    const sent: PageFrame[] = [];
    const truth = new Set<string>();
    const known = new Set<string>();
    const receive = (page: PageFrame) => {
      copy.announced = pages.revision;
      copy.store(page, Infinity);
      if (!copy.isComplete) return;
      for (const { before, after } of copy.takeChanges().values()) {
        for (const type of before) known.delete(type);
        for (const type of after) known.add(type);
      }
      assert.deepEqual(known, truth);
    };
    for (const [what, number] of actions) {
      const type = String(number).padEnd(250, ".");
      if (what === "add") {
        pages.add(type, number % 3);
        truth.add(type);
      } else if (what === "remove") {
        pages.remove(type, number % 3);
        truth.delete(type);
      } else if (what === "request") sent.push(...pages.since(copy.revision));
      else if (sent.length > 0) receive(sent.at(-1 - number % sent.length)!);
      sent.push(...pages.latest());
    }
    pages.since(copy.revision).forEach(receive);
    assert.deepEqual(known, truth);
  }));
});

Deno.test("a page is refused without room, and its copy stays incomplete", () => {
  const pages = new OwnPages();
  const copy = new PagesCopy();
  pages.add("chat", 1);
  copy.announced = pages.revision;
  assert(!copy.store(pages.latest()[0]!, 100));
  assert.deepEqual([copy.isComplete, copy.bytes], [false, 0]);
});

Deno.test("10,000 types take four series of pages, each of which marks its end", () => {
  const pages = new OwnPages();
  const copy = new PagesCopy();
  for (let n = 0; n < 10_000; n++) pages.add(`sensor/${n}`, 1);
  copy.announced = pages.revision;
  for (let n = 0; n < 4; n++) {
    assert(!copy.isComplete);
    const series = pages.since(copy.revision);
    assert.deepEqual(
      series.filter(({ hasMore }) => !hasMore),
      series.slice(-1),
    );
    for (const page of series) copy.store(page, Infinity);
  }
  assert.equal(copy.takeChanges().get(1)!.after.size, 10_000);
});

Deno.test("a member that acknowledges nothing gets one envelope in a round, until it answers", () => {
  const redelivery = new Redelivery({
    everyMs: 5,
    attemptsMax: 0,
    ageMsMax: 0,
  });
  for (const id of "abc") {
    redelivery.await(
      { id, payloadType: "t", bytes: new Uint8Array(1) },
      ["m"],
      0,
    );
  }
  const resentAt = (nowMs: number) =>
    redelivery.due(nowMs, 9).map(({ id }) => id).join("");
  assert.deepEqual([5, 20, 25, 30].map(resentAt), ["abc", "abc", "a", "a"]);
  redelivery.settle("a", "m");
  assert.equal(resentAt(35), "bc");
});

Deno.test("a recipient that can take a third of the large events keeps getting some", () => {
  const { frames, got, dropped, sender, stream, deliver } = connected();
  for (let nowMs = 0; nowMs < 40_000; nowMs += 25) {
    if (nowMs % 1_000 === 0 && sender.makeRoom(12_000_000, nowMs)) {
      sender.add(eventOf(nowMs / 1_000, 1_000_000), [stream], nowMs);
    }
    sender.run(nowMs);
    for (const frame of frames.splice(0, 10)) deliver(frame, nowMs);
  }
  assert(dropped.size > 0);
  assert(got.some((number) => number !== "gap" && number > 20), String(got));
});
