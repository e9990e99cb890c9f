/**
 * An append looks only at the changes of a backlog. Whatever has changed, the rows are then exactly the events that wait,
 * each owed request is stored once, and an event that has only gone on waiting isn't written again.
 */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  charsIn,
  numbersIn,
  rowIn,
  rowKeyOf,
  RowWriter,
} from "../../src/durable/format/backlog.ts";
import {
  countOwed,
  findOwed,
  notOwed,
  type Owing,
  postponeOwed,
  resumeOwed,
} from "../../src/durable/format/owed.ts";

interface Waiting {
  readonly machine: { path: string };
  readonly answer: { readonly tag?: string };
  untilMs: number;
}

const textOf = ({ answer, untilMs }: Waiting) =>
  JSON.stringify({ event: { type: "buy" }, answer: { ...answer, untilMs } });

const encoded = (postponed: Waiting) => ({
  postponed,
  path: postponed.machine.path,
  event: textOf(postponed),
});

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
      "move",
      "load",
    ),
    at: fc.nat(50),
  }),
  { maxLength: 8 },
);

Deno.test("after random changes, the rows are the events that wait, and only changed ones are written", () => {
  fc.assert(
    fc.property(fc.array(edits, { maxLength: 20, size: "max" }), (appends) => {
      const table = new Map<string, string>();
      const machines = ["", "till", "desk"].map((path) => ({ path }));
      const owing: Owing = {};
      let waiting: Waiting[] = [], kept: string[] = [], last = 0;
      let writer = new RowWriter(undefined);
      appends.forEach((edits, seq) => {
        const changed = new Set<Waiting>();
        for (const { what, at } of edits) {
          const tag = `tag ${++last}`, some = waiting[at % waiting.length];
          const machine = machines[at % machines.length]!;
          if (what === "ask" || what === "keep") {
            owing.owed = [...owing.owed ?? [], { tag }];
          }
          if (what === "keep") kept = [...kept, tag];
          else if (what === "ask" || what === "send") {
            const answer = what === "ask" ? { tag } : {};
            waiting.push({ machine, answer, untilMs: 0 });
            changed.add(waiting.at(-1)!);
            postponeOwed(owing, new Set([tag]));
          } else if (what === "move") machine.path = `child ${last}`;
          else if (what === "load") {
            writer = new RowWriter(writer.stored);
            if (at % 2) waiting.reverse();
          } else if (some) {
            changed.add(some);
            if (what === "extend") some.untilMs = last;
            else {
              waiting = waiting.filter((each) => each !== some);
              const { tag } = some.answer;
              if (tag) resumeOwed(owing, tag), kept.push(tag);
            }
          }
        }
        const waits = (each: Waiting) => waiting.includes(each);
        const writesMax = [...changed].filter(waits).length;
        const lines = [...Map.groupBy(waiting, ({ machine }) => machine.path)];
        for (const [, line] of lines) changed.add(line[seq % line.length]!);
        const events = writer.needsAll ? waiting : [...changed].filter(waits);
        const { index, receipts, accept } = writer.write(
          writer.needsAll ? [] : changed,
          events.map(encoded),
          owing.waiting?.tag,
          seq,
        );
        accept();
        for (const { key, body } of receipts) {
          assert.equal(table.has(key), body === null, key);
          if (body === null) table.delete(key);
          else table.set(key, body);
        }

        const { since = 0, ranges = [] } = index ?? {};
        const rows = ranges.map(([path, numbers]) =>
          [
            path,
            numbersIn(numbers).map((n) => {
              const row = rowIn(table.get(rowKeyOf(since, n))!)!;
              assert.deepEqual(writer.stored!.byNumber.get(n), { n, ...row });
              return row;
            }),
          ] as const
        );
        assert.deepEqual(
          new Map(rows.map(([at, line]) => [at, line.map((it) => it.event)])),
          new Map(lines.map(([at, line]) => [at, line.map(textOf)])),
        );
        assert.equal(table.size, waiting.length);
        assert.equal(writer.stored?.byNumber.size ?? 0, waiting.length);
        assert.equal(writer.stored?.chars ?? 0, charsIn(waiting.map(encoded)));
        for (const { event, owed } of rows.flatMap(([, line]) => line)) {
          assert.equal(owed?.tag, JSON.parse(event).answer.tag);
        }
        assert.deepEqual(owing.owed?.map(({ tag }) => tag) ?? [], kept);
        const written = receipts.filter(({ body }) => body !== null).length;
        assert(written <= writesMax);
      });
    }),
  );
});

Deno.test("an append that changes each of 1,000 events leaves them in one range", () => {
  const machine = { path: "" }, writer = new RowWriter(undefined);
  const all = Array.from(
    { length: 1_000 },
    (_, n) => ({ machine, answer: { tag: `tag ${n}` }, untilMs: 1 }),
  );
  writer.write([], all.map(encoded), undefined, 0).accept();
  for (const each of all) each.untilMs = 2;
  const { index, receipts } = writer.write(all, all.map(encoded), undefined, 1);
  assert.equal(receipts.length, 2_000);
  assert.deepEqual(index!.ranges, [["", [1_000, 1_000]]]);
});

Deno.test("the searches among owed requests agree with a filter, whichever of their events wait", () => {
  const tags = fc.uniqueArray(fc.nat(12).map(String));
  fc.assert(
    fc.property(tags, tags, tags, tags, (open, waiting, ended, named) => {
      const owed = open.map((tag) => ({ tag, id: `id ${tag}` }));
      const owing: Owing = { owed };
      postponeOwed(owing, new Set(waiting));
      for (const tag of ended) resumeOwed(owing, tag);
      assert.equal(countOwed(owing), open.length);
      for (const tag of named) {
        const request = owed.find((each) => each.tag === tag);
        assert.equal(findOwed(owing, "tag", tag), request);
        assert.equal(findOwed(owing, "id", `id ${tag}`), request);
      }
      assert.deepEqual(
        [...notOwed(owing, named)],
        named.filter((tag) => !open.includes(tag)),
      );
    }),
  );
});
