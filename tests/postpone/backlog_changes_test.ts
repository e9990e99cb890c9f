/**
 * An append finds the changes of a backlog in one pass. Whatever has changed, the rows are then exactly the events that wait,
 * each owed request is stored once, and an event that has only gone on waiting isn't written again.
 */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  type BacklogRows,
  intoRows,
  numbersIn,
  rowIn,
  rowKeyOf,
} from "../../src/durable/format/backlog.ts";
import { notOwed, owedExcept } from "../../src/durable/format/owed.ts";
import { newBookkeeping } from "../../src/durable/format/record.ts";

interface Waiting {
  readonly path: string;
  readonly tag: string | undefined;
  readonly untilMs: number;
}

const textOf = ({ tag, untilMs }: Waiting) =>
  JSON.stringify({ event: { type: "buy" }, answer: { tag, untilMs } });

const paths = ["", "till", "desk"];

const edits = fc.array(
  fc.record({
    // Events without a caller all have the same text.
    what: fc.constantFrom(
      "ask",
      "ask",
      "send",
      "keep",
      "take",
      "extend",
      "turn",
    ),
    at: fc.nat(50),
  }),
  { maxLength: 8 },
);

Deno.test("after random changes, the rows are the events that wait, and only changed ones are written", () => {
  fc.assert(
    fc.property(fc.array(edits, { maxLength: 20, size: "max" }), (appends) => {
      const table = new Map<string, string>();
      let waiting: Waiting[] = [], owed: { tag: string }[] = [], last = 0;
      let before: BacklogRows | undefined;
      appends.forEach((edits, seq) => {
        const earlier = new Set(waiting);
        for (const { what, at } of edits) {
          const tag = `tag ${++last}`, some = waiting[at % waiting.length];
          if (what === "ask" || what === "keep") owed = [...owed, { tag }];
          if (what === "ask" || what === "send") {
            const path = paths[at % paths.length]!;
            waiting.push({
              path,
              tag: what === "ask" ? tag : undefined,
              untilMs: 0,
            });
          } else if (what === "turn") {
            waiting.reverse();
            earlier.clear();
          } else if (what === "extend" && some) {
            waiting[waiting.indexOf(some)] = { ...some, untilMs: last };
          } else if (what === "take" && some) {
            waiting = waiting.filter((each) => each !== some);
            // Otherwise its step keeps the `reply`.
            if (at % 2) owed = owed.filter(({ tag }) => tag !== some.tag);
          }
        }
        const lines = [...Map.groupBy(waiting, ({ path }) => path)]
          .map(([path, events]) => [path, events.map(textOf)] as const);
        const { bookkeeping, backlog, receipts = [] } = intoRows(
          lines,
          { ...newBookkeeping("1", undefined), owed },
          before,
          seq,
        );
        before = backlog;
        for (const { key, body } of receipts) {
          assert.equal(table.has(key), body === null, key);
          if (body === null) table.delete(key);
          else table.set(key, body);
        }

        const { since = 0, ranges = [] } = bookkeeping.backlog ?? {};
        const rows = ranges.map(([path, numbers]) =>
          [
            path,
            numbersIn(numbers).map((n) =>
              rowIn(table.get(rowKeyOf(since, n))!)!
            ),
          ] as const
        );
        assert.deepEqual(
          rows.map(([path, line]) => [path, line.map(({ event }) => event)]),
          lines,
        );
        assert.equal(table.size, waiting.length);
        for (const { event, owed } of rows.flatMap(([, line]) => line)) {
          assert.equal(owed?.tag, JSON.parse(event).answer.tag);
        }
        assert.deepEqual(
          bookkeeping.owed ?? [],
          owed.filter(({ tag }) => !waiting.some((each) => each.tag === tag)),
        );
        const written = receipts.filter(({ body }) => body !== null).length;
        assert(written <= waiting.filter((each) => !earlier.has(each)).length);
      });
    }),
  );
});

Deno.test("an append that changes each of 1,000 events reads each row and each request only a few times", () => {
  let reads = 0;
  const counted = <Item>(list: readonly Item[]) =>
    new Proxy(list, { get: (_, key) => (reads++, Reflect.get(list, key)) });
  const owed = Array.from({ length: 1_000 }, (_, n) => ({ tag: `tag ${n}` }));
  const bookkeeping = {
    ...newBookkeeping("1", undefined),
    owed: counted(owed),
  };
  const append = (untilMs: number, before?: BacklogRows) => {
    const events = owed.map(({ tag }) => textOf({ path: "", tag, untilMs }));
    return intoRows([["", events]], bookkeeping, before, 0);
  };
  const { index, byPath } = append(1).backlog!;
  const rows = counted(byPath.get("")!);
  const { receipts } = append(2, { index, byPath: new Map([["", rows]]) });
  assert.equal(receipts!.length, 2_000);
  assert(reads < 30_000, `${reads} reads`);
});

Deno.test("the searches among owed requests agree with a filter, for tags in any order", () => {
  const tags = fc.uniqueArray(fc.nat(12).map(String));
  fc.assert(fc.property(tags, tags, (open, named) => {
    const owed = open.map((tag) => ({ tag }));
    assert.deepEqual(
      owedExcept(owed, named),
      owed.filter(({ tag }) => !named.includes(tag)),
    );
    assert.deepEqual(
      [...notOwed(owed, named)],
      named.filter((tag) => !open.includes(tag)),
    );
  }));
});
