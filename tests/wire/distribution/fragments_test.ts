import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  decodeMessage,
  encodeMessage,
  FRAGMENT_BYTES,
  FRAGMENT_BYTES_MIN,
  FrameReader,
  isForPieces,
  isFragment,
  type MessageForm,
  type OutgoingMessage,
  Reassembly,
} from "../../../src/wire/distribution/mod.ts";
import { concat } from "../../../src/wire/bytes.ts";
import { BYTES_MAX } from "../../../src/wire/etf/limits.ts";
import { Pid } from "../../../src/wire/etf/mod.ts";
import { everyMutation, refusalOf } from "./mutations.ts";
import { fragmentsOf } from "./split_frames.ts";

const form: MessageForm = { hasHeader: true, hasExitPayload: true };
const to = new Pid("a@b", 1, 2, 3);

Deno.test("interleaved fragments are assembled to the original messages", async () => {
  const sizes = fc.array(fc.nat({ max: 40_000 }), {
    minLength: 1,
    maxLength: 5,
  });
  const order = fc.iterator(fc.nat({ max: 4 }), { minLength: Infinity });
  await fc.assert(fc.property(sizes, order, (sizes, order) => {
    const messages = sizes.map(messageOf);
    const queues = messages.map((message, i) => [
      ...fragmentsOf(
        encodeMessage(message, form),
        BigInt(i + 1),
        FRAGMENT_BYTES_MIN,
      ),
    ]);
    const reassembly = new Reassembly();
    const arrived: unknown[] = [];
    while (queues.some((queue) => queue.length > 0)) {
      const frame = queues[order.next().value! % queues.length]!.shift();
      if (frame === undefined) continue;
      const body = wholeBody(reassembly, frame);
      if (body === undefined) continue;
      const decoded = decodeMessage(body);
      assert(decoded.ok);
      arrived.push(decoded.value);
    }
    assert.equal(reassembly.heldBytes, 0);
    const bySize = (list: unknown[]) =>
      (list as ReturnType<typeof messageOf>[])
        .toSorted((a, b) => a.message.length - b.message.length);
    assert.deepEqual(bySize(arrived), bySize(messages));
  }));
});

Deno.test("fragments are assembled from pieces, wherever the stream is split", async () => {
  const cuts = fc.array(fc.integer({ min: 1, max: 20_000 }), { minLength: 1 });
  // Data must not be mistaken for the beginning of a frame.
  const fills = fc.constantFrom(0, 69, 82, 112, 131);
  await fc.assert(
    fc.property(cuts, fills, (cuts, fill) => {
      const message = { ...messageOf(0), message: new Uint8Array(50_000) };
      message.message.fill(fill);
      const frame = encodeMessage(message, form);
      const stream = concat(
        ...fragmentsOf(frame, 1n, FRAGMENT_BYTES_MIN),
        ...fragmentsOf(frame, 2n, FRAGMENT_BYTES_MIN),
      );
      const reader = new FrameReader({
        prefixBytes: 4,
        bytesMax: stream.length,
        inPieces: isForPieces,
      });
      const reassembly = new Reassembly();
      const arrived: Uint8Array[] = [];
      for (let at = 0, i = 0; at < stream.length; i++) {
        const end = at + cuts[i % cuts.length]!;
        reader.push(stream.subarray(at, end));
        at = end;
        for (let body = reader.next(); body; body = reader.next()) {
          assert(reassembly.expects(body));
          const taken = reassembly.take(body, reader.bytesMissing);
          assert(taken.ok);
          if (taken.value) arrived.push(taken.value);
        }
      }
      assert.equal(reassembly.heldBytes, 0);
      assert.deepEqual(arrived, [frame.subarray(4), frame.subarray(4)]);
    }),
    { numRuns: 50 },
  );
});

Deno.test("the limits apply to a fragment before the rest of it arrives", () => {
  const [first, second] = bodies(3, 1n);
  const piece = second!.subarray(0, 100);
  const missing = second!.length - piece.length;
  const small = new Reassembly({ bytesMax: first!.length + 1_000 });
  assert(small.take(first!).ok);
  assert.equal(refusalOf(small.take(piece, missing)), "too_large");
  const full = new Reassembly({ heldBytesMax: first!.length + 1_000 });
  assert(full.take(first!).ok);
  assert.equal(refusalOf(full.take(piece, missing)), "too_many");
});

Deno.test("a peer can send four of the largest messages at the same time", () => {
  const bytesMax = 8 * BYTES_MAX;
  const reassembly = new Reassembly({ bytesMax });
  const [first, second] = bodies(3, 1n);
  assert(reassembly.take(first!).ok);
  const missing = bytesMax - first!.length - second!.length;
  assert(reassembly.take(second!, missing).ok);
  const small = new Reassembly({ bytesMax: FRAGMENT_BYTES_MIN + 3 });
  for (const sequence of [1n, 2n, 3n, 4n]) {
    assert(small.take(bodies(2, sequence)[0]!).ok);
  }
  assert.equal(refusalOf(small.take(bodies(2, 5n)[0]!)), "too_many");
});

Deno.test("a first fragment can't reserve much more memory than it needs", () => {
  const [first, second] = bodies(2, 1n);
  const large = new Uint8Array(2 * 1024 * 1024);
  large.set(first!);
  const reassembly = new Reassembly();
  assert(reassembly.take(numbered(large, 16n)).ok);
  for (let number = 15n; number > 1n; number--) {
    assert(reassembly.take(numbered(second!, number)).ok);
  }
  const taken = reassembly.take(numbered(second!, 1n));
  assert(taken.ok && taken.value);
  assert(taken.value.buffer.byteLength <= 2 * taken.value.length + 3);
});

Deno.test("a message keeps the memory of a large binary only if it owns it", () => {
  for (
    const [size, isOwned, isKept] of [
      [50_000, true, true],
      [50_000, false, false],
      [20, true, false],
    ] as const
  ) {
    const body = new Uint8Array(encodeMessage(messageOf(size), form).slice(4));
    const decoded = decodeMessage(body, undefined, isOwned);
    assert(decoded.ok && decoded.value.type === "send");
    const { message } = decoded.value;
    assert.deepEqual(message, messageOf(size).message);
    assert.equal((message as Uint8Array).buffer === body.buffer, isKept);
  }
});

Deno.test("a fragment has the layout of the protocol", () => {
  const frame = encodeMessage(messageOf(2 * FRAGMENT_BYTES), form);
  const data = frame.subarray(7);
  const fragments = fragmentsOf(frame, 0x0102030405060708n);
  const [a, b, c] = fragments.map((fragment) => fragment.toHex());
  const part = (from: number, to?: number) =>
    data.subarray(from * FRAGMENT_BYTES, to && to * FRAGMENT_BYTES).toHex();
  const sequence = "0102030405060708";
  assert.equal(fragments.length, 3);
  assert.equal(
    a,
    `00010013 8345 ${sequence} 0000000000000003 00 ${part(0, 1)}`.replaceAll(
      " ",
      "",
    ),
  );
  assert.equal(
    b,
    `00010012 8346 ${sequence} 0000000000000002 ${part(1, 2)}`.replaceAll(
      " ",
      "",
    ),
  );
  const length = (18 + data.length - 2 * FRAGMENT_BYTES).toString(16).padStart(
    8,
    "0",
  );
  assert.equal(
    c,
    `${length} 8346 ${sequence} 0000000000000001 ${part(2)}`.replaceAll(
      " ",
      "",
    ),
  );
});

Deno.test("a small message is not split, and one without a header throws", () => {
  const frame = encodeMessage(messageOf(100), form);
  assert.deepEqual(fragmentsOf(frame, 1n), [frame]);
  const plain = encodeMessage(messageOf(100), { ...form, hasHeader: false });
  assert.throws(() => fragmentsOf(plain, 1n), TypeError);
  assert.throws(
    () => fragmentsOf(frame, 1n, FRAGMENT_BYTES_MIN - 1),
    RangeError,
  );
  assert.throws(
    () => fragmentsOf(frame, 0n),
    RangeError,
  );
});

Deno.test("the longest control message fits into the smallest first fragment", () => {
  const node = `${"🜁".repeat(253)}@h`;
  const pid = new Pid(node, 0xffffffff, 0xffffffff, 0xffffffff);
  const message: OutgoingMessage = {
    type: "reg_send",
    from: pid,
    to: "🜁".repeat(255),
    message: null,
  };
  assert(encodeMessage(message, form).length < FRAGMENT_BYTES_MIN);
});

Deno.test("fragments out of order are refused", () => {
  const [first, second, third] = bodies(3, 7n);
  const wrong: [what: string, fragments: Uint8Array[]][] = [
    ["a further fragment first", [second!]],
    ["one left out", [first!, third!]],
    ["one twice", [first!, second!, second!]],
    ["a first one twice", [first!, first!]],
    ["one after the last", [first!, second!, third!, third!]],
    ["number 0", [numbered(first!, 0n)]],
    ["a larger number", [first!, numbered(second!, 4n)]],
  ];
  for (const [what, fragments] of wrong) {
    const reassembly = new Reassembly();
    const last = fragments.pop()!;
    for (const fragment of fragments) {
      assert(reassembly.take(fragment).ok, what);
    }
    assert.equal(refusalOf(reassembly.take(last)), "out_of_order", what);
  }
});

Deno.test("a single fragment is a whole message", () => {
  const [first] = bodies(2, 7n);
  const taken = new Reassembly().take(numbered(first!, 1n));
  assert(taken.ok && taken.value !== undefined);
});

Deno.test("incomplete messages stay within their limits", () => {
  const data = FRAGMENT_BYTES_MIN;
  const one = new Reassembly({ bytesMax: 2 * data + 3 });
  const [first, second, third] = bodies(3, 1n);
  assert(one.take(first!).ok);
  assert(one.take(second!).ok);
  assert.equal(refusalOf(one.take(third!)), "too_large");

  const all = new Reassembly({ heldBytesMax: 2 * data });
  assert(all.take(bodies(3, 1n)[0]!).ok);
  assert(all.take(bodies(3, 2n)[0]!).ok);
  assert.equal(all.heldBytes, 2 * data);
  assert.equal(refusalOf(all.take(bodies(3, 3n)[0]!)), "too_many");

  const few = new Reassembly({ sequencesMax: 2 });
  assert(few.take(bodies(2, 1n)[0]!).ok);
  assert(few.take(bodies(2, 2n)[0]!).ok);
  assert.equal(refusalOf(few.take(bodies(2, 3n)[0]!)), "too_many");
  // There is room again once one is complete.
  assert(few.take(bodies(2, 1n)[1]!).ok);
  assert(few.take(bodies(2, 3n)[0]!).ok);
});

Deno.test("a fragment that refers to an atom cache is refused", () => {
  const [first] = bodies(2, 1n);
  const body = new Uint8Array(first!);
  body[18] = 1;
  const error = { code: "atom_cache", offset: 18 };
  assert.deepEqual(new Reassembly().take(body), { ok: false, error });
});

Deno.test("damaged fragments never throw, and hold no more than was received", () => {
  const reassembly = new Reassembly({ sequencesMax: 100 });
  let came = 0;
  for (const body of bodies(2, 1n)) {
    for (const mutation of everyMutation(body.subarray(0, 40))) {
      came += mutation.length;
      refusalOf(reassembly.take(mutation));
      assert(reassembly.heldBytes <= came);
    }
  }
  for (const cut of [0, 1, 2, 17, 18]) {
    const [first] = bodies(2, 1n);
    const taken = new Reassembly().take(first!.subarray(0, cut));
    assert.equal(refusalOf(taken), "truncated");
  }
});

Deno.test("only fragments are recognised as such", () => {
  for (const body of bodies(2, 1n)) assert(isFragment(body));
  const others = [[], [131], [112, 131], [131, 68, 0], [69], [112, 69]];
  for (const bytes of others) assert(!isFragment(Uint8Array.from(bytes)));
});

function messageOf(size: number) {
  const message = new Uint8Array(size).fill(size & 0xff);
  return { type: "send", to, message } as const;
}

/** The bodies of a message in `count` fragments. */
function bodies(count: number, sequence: bigint): readonly Uint8Array[] {
  const size = (count - 1) * FRAGMENT_BYTES_MIN;
  const frame = encodeMessage(messageOf(size), form);
  const fragments = fragmentsOf(frame, sequence, FRAGMENT_BYTES_MIN)
    .map((fragment) => fragment.subarray(4));
  assert.equal(fragments.length, count);
  return fragments;
}

function numbered(body: Uint8Array, number: bigint): Uint8Array {
  const copy = new Uint8Array(body);
  new DataView(copy.buffer).setBigUint64(10, number);
  return copy;
}

function wholeBody(
  reassembly: Reassembly,
  frame: Uint8Array,
): Uint8Array | undefined {
  const body = frame.subarray(4);
  if (!isFragment(body)) return body;
  const taken = reassembly.take(body);
  assert(taken.ok);
  return taken.value;
}
