/**
 * Frames for the tests of streams.
 *
 * @module
 */
import {
  BatchWriter,
  type StreamEvent,
} from "../../../../src/wire/gossiperl/batch.ts";
import type {
  AckFrame,
  DataFrame,
  Segment,
  SyncFrame,
} from "../../../../src/wire/gossiperl/frames.ts";

/** The session under test. */
export const us = 100;

const plain = { timestampUs: 1, isShared: false, isUrgent: false };

export function eventOf(id: string, bytes = 1): StreamEvent {
  return { id, payloadType: "t", payload: new Uint8Array(bytes) };
}

export function segmentOf(event: StreamEvent): Segment {
  const writer = new BatchWriter();
  writer.add(event);
  const body = writer.finish();
  return { batchBytes: body.length, offset: 0, body };
}

export type DataOptions = Partial<DataFrame> & {
  sequence?: number;
  outstanding?: number;
  mask?: number;
};

/** By default, segment 0 with the event "e0". */
export function data(
  from: number,
  to: readonly number[],
  { sequence = 0, outstanding = sequence, mask = 1, ...more }: DataOptions = {},
): DataFrame {
  return {
    kind: "data",
    from,
    ...plain,
    timestampUs: 1 + sequence,
    wantsAck: true,
    recipients: to.map((to) => ({ to, sequence, outstanding, mask })),
    segment: segmentOf(eventOf(`e${sequence}`)),
    ...more,
  };
}

/** By default, acknowledges the first segment. */
export function ack(
  from: number,
  to: number,
  more: Partial<AckFrame> = {},
): AckFrame {
  const arrived = new Uint8Array(0);
  return {
    kind: "ack",
    from,
    to,
    ...plain,
    next: 1,
    kept: 1,
    arrived,
    ...more,
  };
}

export function sync(revision: number, wantsAnswer = false): SyncFrame {
  return { kind: "sync", to: us, revision, wantsAnswer, isUrgent: false };
}
