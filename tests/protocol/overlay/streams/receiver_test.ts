import assert from "node:assert/strict";
import {
  reassemblyBytesMax,
  Receiver,
} from "../../../../src/protocol/overlay/streams/receiver.ts";
import { windowMax } from "../../../../src/protocol/overlay/streams/window.ts";
import { INHERITED } from "../../../../src/wire/gossiperl/batch.ts";
import type { AckFrame } from "../../../../src/wire/gossiperl/frames.ts";
import { data, type DataOptions, eventOf, segmentOf, us } from "./frames.ts";

function receiving() {
  const got: string[] = [];
  const acks: AckFrame[] = [];
  const receiver = new Receiver({
    session: () => us,
    send: (frame) => void acks.push(frame),
    arrived: ({ id }) => void got.push(id),
    missed: () => void got.push("gap"),
    inherited: () => void got.push("inherited"),
  });
  /** Returns the acknowledgements. */
  function receive(
    options: DataOptions,
    nowMs = 0,
    hold?: (release: () => void) => void,
  ) {
    const frame = data(1, [us], options);
    receiver.receive(frame, frame.recipients[0]!, nowMs, hold);
    return acks.splice(0);
  }
  return { receiver, got, receive };
}

const startOf = (batchBytes: number) => ({
  batchBytes,
  offset: 0,
  body: new Uint8Array(1),
});

Deno.test("a hole is reported without a request, and later events wait for it", () => {
  const { got, receive } = receiving();
  const [answer] = receive({ sequence: 1, wantsAck: false });
  assert.deepEqual([answer!.next, [...answer!.arrived], got], [0, [0b10], []]);
  receive({ timestampUs: 3 });
  assert.deepEqual(got, ["e0", "e1"]);
});

Deno.test("the copy of a waiting segment takes no memory", () => {
  const { receiver, receive } = receiving();
  receive({ sequence: 1 });
  const { bytes } = receiver;
  receive({ sequence: 1, timestampUs: 3 });
  assert.deepEqual(receiver.bytes, bytes);
});

Deno.test("a segment beyond the largest window gets no answer", () => {
  assert.deepEqual(receiving().receive({ sequence: windowMax }), []);
});

Deno.test("waiting segments get only half of the memory", () => {
  const { receive } = receiving();
  receive({ from: 2, segment: startOf(reassemblyBytesMax / 2) });
  assert.deepEqual(receive({ sequence: 1 }), []);
});

Deno.test("a sender that skips segments frees what waited for them", () => {
  const { receiver, got, receive } = receiving();
  receive({ sequence: 1 });
  receive({ sequence: 5, outstanding: 0 });
  assert.deepEqual([got, receiver.bytes], [["e5"], 0]);
});

Deno.test("a new batch ends an incomplete one", () => {
  const { receiver, got, receive } = receiving();
  receive({ segment: startOf(1_000) });
  receive({ sequence: 1 });
  assert.deepEqual([got, receiver.bytes], [["e1"], 0]);
});

Deno.test("only the named session learns that it has inherited", () => {
  const { got, receive } = receiving();
  [7, us].forEach((session, sequence) => {
    const event = { ...eventOf(`${session}`), payloadType: INHERITED };
    receive({ sequence, mask: 0, segment: segmentOf(event) });
  });
  assert.deepEqual(got, ["inherited"]);
});

Deno.test("a sender has one hold at a time", () => {
  const { receive } = receiving();
  const releases: (() => void)[] = [];
  for (const sequence of [0, 1, 2]) {
    receive({ sequence }, 0, (release) => releases.push(release));
  }
  assert.deepEqual(releases.length, 1);
  releases.pop()!();
  releases.pop()!();
  assert.deepEqual(releases, []);
});

Deno.test("with too many senders, the least recent are forgotten", () => {
  const { receiver, receive } = receiving();
  receive({ sequence: 1 });
  const probe = data(0, [us], { segment: undefined, wantsAck: false });
  for (let from = 2; from <= 16_385; from++) {
    receiver.receive({ ...probe, from }, probe.recipients[0]!, 1);
  }
  assert.deepEqual(receiver.bytes, 0);
});
