/**
 * Random frames that the decoder accepts, whether or not they make sense.
 *
 * @module
 */
import * as fc from "fast-check";
import type { Frame } from "../../src/wire/gossiperl/frames.ts";

export function anyFrame(session: fc.Arbitrary<number>): fc.Arbitrary<Frame> {
  const flag = fc.boolean();
  const counter = fc.oneof(fc.nat(5), fc.nat(600), fc.nat({ max: 2 ** 52 }));
  const revision = fc.oneof(fc.nat(5), fc.nat());
  const bytes = fc.uint8Array({ maxLength: 60 });
  const name = fc.constantFrom("chat", "news", "é");
  const header = {
    from: session,
    timestampUs: counter,
    isShared: flag,
    isUrgent: flag,
  };
  const recipient = fc.record({
    to: session,
    sequence: counter,
    outstanding: fc.nat(600),
    mask: fc.integer(),
  })
    .map((each) => ({
      ...each,
      outstanding: Math.min(each.outstanding, each.sequence),
    }));
  const room = fc.constantFrom(0, 10, 500_000);
  const segment = fc.tuple(room, bytes, room)
    .map(([offset, body, rest]) => ({
      offset,
      body,
      batchBytes: offset + body.length + rest,
    }));
  const frame: fc.Arbitrary<Frame> = fc.oneof(
    fc.record({
      kind: fc.constant("data" as const),
      ...header,
      wantsAck: flag,
      recipients: fc.array(recipient, { maxLength: 4 }),
      segment: fc.option(segment, { nil: undefined }),
    }),
    fc.record({
      kind: fc.constant("ack" as const),
      ...header,
      to: session,
      next: counter,
      kept: counter,
      arrived: bytes,
    }),
    fc.record({
      kind: fc.constant("page" as const),
      number: revision,
      revision,
      previous: revision,
      hasMore: flag,
      subscriber: session,
      client: fc.constantFrom("", "printer"),
      types: fc.array(name, { maxLength: 3 }),
    }),
    fc.record({
      kind: fc.constant("sync" as const),
      to: session,
      revision,
      wantsAnswer: flag,
      isUrgent: flag,
    }),
    fc.record({
      kind: fc.constant("flush" as const),
      to: session,
      number: revision,
      after: fc.constantFrom("", "printer"),
    }),
    fc.record({
      kind: fc.constant("silent" as const),
      to: session,
      number: revision,
      names: fc.array(name, { maxLength: 3 }),
      hasMore: flag,
    }),
    fc.record({
      kind: fc.constant("query" as const),
      known: fc.array(session),
    }),
    fc.record({
      kind: fc.constantFrom("ping" as const, "pong" as const),
      to: session,
    }),
  );
  const relay = fc.record({
    kind: fc.constant("relay" as const),
    from: session,
    to: session,
    revision,
    frame,
  });
  return fc.oneof({ arbitrary: frame, weight: 6 }, relay);
}
