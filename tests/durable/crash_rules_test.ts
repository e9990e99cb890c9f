/** The rules at the top of `crashes.ts`, as tables. */
import assert from "node:assert/strict";
import {
  isTooSoon,
  nextRecoveries,
  type Observation,
  placesFor,
  provingMs,
} from "../../src/durable/actor/crashes.ts";
import type { Recoveries } from "../../src/durable/format/record.ts";

function record(
  count: number,
  blame: number,
  more?: Partial<Recoveries>,
): Recoveries {
  return { count, blame, resumeAtMs: 0, ...more };
}

const wallMs = 120_000, hasPassed = true;
const crash = { type: "crash", wallMs, jitter: 0 } as const;
/** At this time, the lot falls on a pause. */
const drawn = { ...crash, wallMs: 0 };
const survival = (upMs: number): Observation => ({ type: "survival", upMs });
const delayed = (ms: number) => ({ resumeAtMs: wallMs + ms });
const paused = record(15, 0, delayed(300_000));

type Rule = [
  before: Recoveries | undefined,
  seen: Observation,
  after: Recoveries | "parked" | undefined,
];

const rules: Record<string, Rule> = {
  "the first crash delays nothing": [undefined, crash, record(1, 1)],
  "nor does the second": [record(1, 1), crash, record(2, 2)],
  "the third delays": [record(2, 2), crash, record(3, 3, delayed(1_500))],
  "the delay grows, with jitter": [
    record(5, 5),
    { ...crash, jitter: 1 },
    record(6, 6, delayed(36_000)),
  ],
  "the seventh parks": [record(6, 6), crash, "parked"],
  "survival ends the trial": [
    record(6, 6),
    survival(1e6),
    record(6, 6, { hasPassed }),
  ],
  "a late crash clears the blame": [
    record(6, 6, { hasPassed }),
    crash,
    record(7, 0),
  ],
  "health clears the record": [
    record(120, 6, { hasPassed }),
    survival(1e6),
    undefined,
  ],
  "the 14th crash never pauses": [
    record(13, 0, { hasPassed }),
    drawn,
    record(14, 0),
  ],
  "the 15th always does": [record(14, 6), crash, paused],
  "a later one mostly doesn't": [
    record(15, 0, { hasPassed }),
    crash,
    record(16, 0),
  ],
  "a later one may": [
    record(15, 0, { hasPassed }),
    drawn,
    record(16, 0, { resumeAtMs: 300_000 }),
  ],
  "a pause that the process survives makes a suspect": [
    paused,
    survival(300_000),
    { ...paused, trialMs: 40_000 },
  ],
  "a pause in which it dies doesn't": [paused, survival(299_999), {
    ...paused,
    hasPassed,
  }],
  "99 crashes make no suspect": [
    record(99, 0),
    survival(0),
    record(99, 0, { hasPassed }),
  ],
  "100 do": [record(100, 0), survival(0), record(100, 0, { trialMs: 40_000 })],
  "a suspect can pass": [
    record(100, 4, { trialMs: 40_000 }),
    survival(0),
    record(100, 4, { trialMs: 40_000, hasPassed }),
  ],
  "a suspect queues, and doesn't pause": [
    record(15, 0, { trialMs: 40_000 }),
    drawn,
    record(16, 4, { trialMs: 40_000, resumeAtMs: 3_000 }),
  ],
  "a late crash lengthens a suspect's trial": [
    record(16, 5, { trialMs: 40_000, hasPassed }),
    crash,
    record(17, 5, { trialMs: 160_000, ...delayed(6_000) }),
  ],
  "no trial outlasts five minutes": [
    record(16, 4, { trialMs: 160_000, hasPassed }),
    crash,
    record(17, 4, { trialMs: 300_000, ...delayed(3_000) }),
  ],
  "a suspect that crashes alone is parked": [
    record(18, 6, { trialMs: 160_000 }),
    crash,
    "parked",
  ],
  "an early long trial of 0.7.0 makes no suspect": [
    record(10, 3.25, { trialMs: 160_000, hasPassed }),
    crash,
    record(11, 0),
  ],
};

for (const [rule, [before, seen, after]] of Object.entries(rules)) {
  Deno.test(`crashes: ${rule}`, () => {
    const next = nextRecoveries(before, seen);
    assert.deepEqual(next instanceof Error ? "parked" : next, after);
  });
}

Deno.test("a record decides the places and the length of a trial", () => {
  const trials: [Recoveries, places: number, ms: number][] = [
    [record(3, 3), 0, 10_000],
    [record(4, 4), 1, 10_000],
    [record(12, 5.75, { trialMs: 160_000 }), 8, 10_000],
    [record(18, 6, { trialMs: 160_000 }), 64, 160_000],
    [record(6, 6, { hasPassed }), 0, 300_000],
    [paused, 0, 0],
  ];
  for (const [given, ...expected] of trials) {
    assert.deepEqual([placesFor(given), provingMs(given)], expected);
  }
});

Deno.test("a trial with places waits for a process of 30 s, but only for five minutes", () => {
  assert(isTooSoon(record(4, 4), 29_999, 299_999));
  assert(!isTooSoon(record(4, 4), 30_000, 0));
  assert(!isTooSoon(record(4, 4), 0, 300_000));
  assert(!isTooSoon(record(3, 3), 0, 0));
  assert(!isTooSoon(record(4, 4, { hasPassed }), 0, 0));
});
