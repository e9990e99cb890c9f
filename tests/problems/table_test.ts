import assert from "node:assert/strict";
import { withFailure } from "../../src/api/failures.ts";
import { ProblemChanges } from "../../src/problems/changes.ts";
import type { About, Finding } from "../../src/problems/finding.ts";
import { noteProblems } from "../../src/problems/from_events.ts";
import { kinds } from "../../src/problems/kinds.ts";
import { Problems, rowsMax } from "../../src/problems/table.ts";
import { isFullRun } from "../support/sim_scenario.ts";

function actor(name: string): About {
  return { part: "actor", actor: name };
}

const lost: Finding = {
  kind: "events_lost",
  about: actor("bus"),
  cause: { code: "reported", message: "lost" },
};

class Table {
  nowMs = 0;
  readonly lines: string[] = [];
  readonly problems: Problems = new Problems(
    () => this.nowMs,
    (line) => this.lines.push(line),
  );

  /** Returns the severity after the last occurrence. */
  raise(
    count: number,
    everyMs: number,
    more: (n: number) => Partial<Finding> = () => ({}),
  ): string | undefined {
    for (let n = 0; n < count; n++) {
      this.nowMs += everyMs;
      this.problems.raise({ ...lost, ...more(n) });
    }
    return this.problems.list()[0]?.severity;
  }
}

Deno.test("a problem is critical after five minutes without a long pause, for one member", () => {
  assert.equal(new Table().raise(5, 60_000), "warning");
  assert.equal(new Table().raise(6, 60_000), "critical");
  assert.equal(new Table().raise(20, 91_000), "warning");
  assert.equal(
    new Table().raise(20, 91_000, () => ({ continues: true })),
    "critical",
  );
  assert.equal(
    new Table().raise(20, 60_000, () => ({ isIntended: true })),
    "warning",
  );
  assert.equal(
    new Table().raise(20, 60_000, (n) => ({ members: [`${n % 2}`] })),
    "warning",
  );
  assert.equal(
    new Table().raise(20, 60_000, (n) => ({ members: [`${n}`, "a"] })),
    "critical",
  );
});

Deno.test("a problem shows after its grace, and expires after five quiet minutes", () => {
  const table = new Table(), more = () => ({ graceMs: 30_000 });
  assert.equal(table.raise(3, 10_000, more), undefined);
  assert.equal(table.lines.length, 0);
  assert.equal(table.raise(1, 10_000, more), "warning");
  table.nowMs += 299_999;
  assert.equal(table.problems.list()[0]?.count, 4);
  table.nowMs++;
  assert.deepEqual(table.problems.list(), []);
});

Deno.test("a lasting problem is written again after ten minutes, then hourly", () => {
  const table = new Table();
  table.raise(120, 60_000);
  assert.deepEqual(table.lines, [
    "rookery: bus: lost",
    "rookery: bus: lost (11 times in 10 min)",
    "rookery: bus: lost (71 times in 70 min)",
  ]);
});

Deno.test("each error has its place, and the first one its whole stack", () => {
  const table = new Table();
  table.raise(2, 1, (n) => ({ about: actor(`${n}`), stack: ["at a", "at b"] }));
  assert.deepEqual(table.lines, [
    "rookery: 0: lost",
    "    at a",
    "    at b",
    "rookery: 1: lost",
    "    at a",
  ]);
});

Deno.test("a flood leaves table and log bounded, and hides no other kind", () => {
  const table = new Table(), long = "x".repeat(isFullRun ? 100_000 : 12_000);
  table.raise(
    5_000,
    1,
    (n) => ({
      kind: "advice",
      about: actor(n + long),
      cause: { code: "reported", message: long },
      bucket: `${n % 40}`,
    }),
  );
  const rows = table.problems.list();
  assert.equal(rows.length, 17 * rowsMax);
  assert(rows.every((row) => JSON.stringify(row).length < 9_000));
  assert(table.lines.length < 20 + 17 * 3);
  table.raise(4, 1, (n) => ({ about: actor(`${n}`) }));
  assert.equal(table.lines.at(-1), "rookery: 2: lost");
  table.nowMs += 60_000;
  table.problems.review();
  assert.equal(table.lines.at(-1), "rookery: 3: lost");
  // Buckets that have expired make room for new ones.
  table.nowMs += 300_000;
  table.raise(
    100,
    1,
    (n) => ({ kind: "advice", about: actor(`${n}`), bucket: `new ${n % 2}` }),
  );
  assert.equal(table.problems.list().length, 2 * rowsMax);
});

Deno.test("a problem with more subjects than rows still becomes critical", () => {
  assert.equal(
    new Table().raise(4_000, 100, (n) => ({ about: actor(`${n % 200}`) })),
    "critical",
  );
});

Deno.test("each kind has a runbook, under the heading of its severity", async () => {
  const page = await Deno.readTextFile(
    new URL("../../docs/reference/problems.md", import.meta.url),
  );
  const listed = page.split("## Kinds that only warn").map((part) =>
    Array.from(part.matchAll(/^### (\w+)/gm), ([, kind]) => kind).sort()
  );
  const expected = [true, false].map((pages) =>
    Object.entries(kinds).filter(([, { criticalAfterMs }]) =>
      Number.isFinite(criticalAfterMs) === pages
    ).map(([kind]) => kind).sort()
  );
  assert.deepEqual(listed, expected);
});

Deno.test("a problem has no event during its grace, and a new id after it has expired", () => {
  let nowMs = 0;
  const events: string[] = [];
  const changes = new ProblemChanges(({ type, problem }) =>
    events.push(`${nowMs} ${type} ${problem.id}`)
  );
  const problems = new Problems(() => nowMs, undefined, changes);
  for (nowMs of [0, 10, 20, 400_000, 400_010]) {
    problems.raise({ ...lost, graceMs: 10 });
    problems.review();
  }
  assert.deepEqual(events, [
    "10 problem_started 1",
    "400000 problem_ended 1",
    "400010 problem_started 2",
  ]);
});

Deno.test("brief problems have their events, however many came before", () => {
  let nowMs = 0, events = 0;
  const changes = new ProblemChanges(() => events++);
  const problems = new Problems(() => nowMs, undefined, changes);
  for (let n = 0; n < 100; n++, nowMs += 3_600_000) {
    problems.raise(lost);
    problems.end(lost.kind, lost.about);
    problems.review();
  }
  assert.equal(events, 200);
});

Deno.test("the end of a part ends its details, but no part with a similar subject", () => {
  const { problems } = new Table();
  const others: About[] = [
    { part: "overlay", name: "a, b" },
    actor("overlay a"),
  ];
  const own: About[] = [
    { part: "overlay", name: "a", detail: "b" },
    { detail: "b", name: "a", part: "overlay" },
  ];
  for (const about of [...own, ...others]) problems.raise({ ...lost, about });
  assert.deepEqual(problems.list().map(({ count }) => count), [2, 1, 1]);
  problems.end(lost.kind, { part: "overlay", name: "a" });
  assert.deepEqual(problems.list().map(({ about }) => about), others);
});

Deno.test("a store's warning counts as failing work only if the store has failed for an actor", () => {
  const { problems } = new Table(), note = noteProblems(problems);
  const listed = (): string[] => problems.list().map(({ kind }) => kind);
  const warning = { type: "store_warning", message: "no", atMs: 0 } as const;
  note(warning);
  assert.deepEqual(listed(), ["advice"]);
  const error = new Error("no");
  note(withFailure(warning, { error, type: "order", fate: "store" }));
  assert.deepEqual(listed(), ["advice", "work_failing"]);
});
