import assert from "node:assert/strict";
import { BusyTally } from "../../../src/inspector/node/busy_tally.ts";
import {
  type BusyTable,
  type NodeRow,
  unfolded,
  updated,
} from "../../../src/protocol/busy.ts";
import {
  adviceFor,
  loadText,
  longestText,
} from "../../../src/protocol/busy_text.ts";

const meter = (key: unknown) => ({ name: `meter/${key}`, actors: "meter/*" });

/** `fill` adds the steps of each second, and returns its CPU time. */
function tableOf(
  seconds: number,
  fill: (tally: BusyTally, second: number) => number | void,
): BusyTable {
  const whole = new BusyTally();
  for (let second = 0; second < seconds; second++) {
    const next = new BusyTally();
    whole.append(next, 1_000, fill(next, second) ?? NaN);
  }
  return whole.table();
}

function row(event: string, figures: Partial<NodeRow> = {}): NodeRow {
  const names = { node: "a", actors: "it", busiest: "it", slowest: "it" };
  return {
    ...names,
    event,
    share: 0,
    perSecond: 1,
    longestMs: 1,
    busiestShare: 1,
    ...figures,
  };
}

Deno.test("the figures of 250,000 keys are exact, and a key that becomes hot late is found", () => {
  const { rows, cpu } = tableOf(10, (tally, second) => {
    for (let n = 0; n < 25_000; n++) {
      const isHot = second >= 5 && n % 10 === 0;
      tally.add(
        meter(isHot ? "hot" : `${second}-${n}`),
        "volts",
        undefined,
        1 / 64,
        1,
      );
    }
  });
  assert.deepEqual(
    rows.map((it) => [it.actors, it.perSecond, it.share, it.busiest]),
    [["meter/*", 25_000, 25 / 64, "meter/hot"]],
  );
  assert(rows[0]!.busiestShare >= 0.03 && rows[0]!.busiestShare <= 0.05);
  assert.equal(cpu, undefined);
});

Deno.test("among endless types of events, the costly, the frequent and the long one stay", () => {
  const { rows, share } = tableOf(2, (tally, second) => {
    const add = (event: string, ms: number) =>
      tally.add(meter(1), event, undefined, ms, 1);
    add("long", 8);
    for (let n = 0; n < 5_000; n++) {
      add(`${second}-${n}`, 1 / 16);
      add("frequent", 0);
      add("costly", 1 / 32);
    }
  });
  const of = (event: string) => rows.find((it) => it.event === event)!;
  assert(rows.length <= 60);
  assert.deepEqual(
    [of("long").longestMs, of("frequent").perSecond, of("costly").share],
    [8, 5_000, 5 / 32],
  );
  assert.equal(share, (8 + 15_000 / 32) / 1_000);
});

Deno.test("a long step names its own key, if another is busier", () => {
  const { rows: [found] } = tableOf(20, (tally, second) => {
    tally.add(meter("hot"), "read", undefined, 50, 1);
    if (second === 7) tally.add(meter("rare"), "read", undefined, 400, 1);
  });
  assert.deepEqual(
    [found!.busiest, longestText(found!)],
    ["meter/hot", "400 ms (meter/rare)"],
  );
});

Deno.test("a node says that its times include waiting, after one pause or with little CPU throughout", () => {
  const text = (heldMs: (second: number) => number, cpuMs: number) => {
    const table = tableOf(600, (tally, second) => {
      tally.add(meter(1), "read", undefined, heldMs(second), 1);
      return cpuMs;
    });
    return loadText({ node: "a", ...table });
  };
  assert.equal(
    text(() => 50, 45),
    "a: actors take 5.0 % of 600.0 s; CPU 4.5 %",
  );
  assert.match(
    text((second) => second === 300 ? 900 : 50, 45),
    /include waiting/,
  );
  assert.match(text(() => 50, 10), /include waiting/);
});

Deno.test("rows below 0.1 % are folded, unless they are frequent or long", () => {
  const shown = [
    row("costly", { share: 0.001 }),
    row("long", { longestMs: 100 }),
    ...Array.from({ length: 8 }, () => row("frequent", { perSecond: 50 })),
  ];
  const folded = [
    row("small", { share: 0.0009, longestMs: 99 }),
    row("frequent", { part: "snapshot", perSecond: 60 }),
  ];
  assert.deepEqual(unfolded([...folded, ...shown]), shown);
});

Deno.test("the advice appears only if copies of large states dominate a node", () => {
  const advises = (figures: Partial<NodeRow>, share: number) =>
    !!adviceFor({
      rows: [row("", { part: "encoding", ...figures })],
      nodes: [{ node: "a", share }],
    });
  assert(advises({ share: 0.1 }, 0.9));
  assert(advises({ share: 0.02, part: "snapshot" }, 0.03));
  assert(!advises({ share: 0.05 }, 0.5));
  assert(!advises({ share: 0.005 }, 0.005));
  assert(!advises({ share: 0.3, perSecond: 20_000 }, 0.4));
  assert(!advises({ share: 0.3, part: "work" }, 0.4));
  assert(!advises({ share: 0.3, node: "b" }, 0.4));
});

Deno.test("the advice weighs copies against the code outside of actors", () => {
  const advice = (copying: number, other: number, node = "a") =>
    adviceFor({
      rows: [
        row("", { part: "encoding", share: copying }),
        row("other code", { node, actors: "(no actor)", share: other }),
      ],
      nodes: [{ node: "a", share: copying + 0.01 }],
    });
  assert.equal(advice(0.018, 0.08), undefined);
  assert.match(advice(0.16, 0.64)!, /^Profile `\(no actor\)` first.*freeze/);
  assert.match(advice(0.16, 0.1)!, /^Copying/);
  assert.match(advice(0.018, 0.64, "b")!, /^Copying/);
});

Deno.test("the advice fits the actor with the most copying", () => {
  const cure = (figures: Partial<NodeRow>) =>
    adviceFor({
      rows: [
        row("", { part: "snapshot", actors: "minor", share: 0.01 }),
        row("", { part: "snapshot", node: "b", share: 0.09 }),
        row("", { share: 0.05, ...figures }),
      ],
      nodes: [{ node: "a", share: 0.1 }, { node: "b", share: 0.9 }],
    })!.match(/For (.*): docs/)![1];
  const unfrozen = "look for parts that stay unfrozen, or split the state";
  assert.deepEqual([
    cure({ part: "snapshot" }),
    cure({ part: "encoding" }),
    cure({ part: "snapshot", isFrozen: true }),
    cure({ part: "encoding", isFrozen: true }),
  ], [
    "it, answer with `reply`, or try the option `freeze`",
    "it, try the option `freeze`",
    `it, which has \`freeze\` already, answer with \`reply\`, or ${unfrozen}`,
    `it, which has \`freeze\` already, ${unfrozen}`,
  ]);
});

Deno.test("a silent node keeps its rows until it answers again", () => {
  const answer = (event: string) => ({
    rows: [row(event)],
    nodes: [{ node: "a", share: 0.5, measuredMs: 2_000 }],
  });
  const silent = updated(answer("old"), {
    rows: [],
    nodes: [{ node: "a", unknown: "It does not respond" }],
  });
  assert.deepEqual(silent.rows, [row("old")]);
  assert.deepEqual(silent.nodes.map(loadText), [
    "a: unknown. It does not respond. Its rows cover the first 2.0 s",
  ]);
  const reset = updated(silent, {
    rows: [],
    nodes: [{ node: "a", measuredMs: 0 }],
  });
  assert.deepEqual(reset.rows, [row("old")]);
  assert.match(loadText(reset.nodes[0]!), /was interrupted/);
  assert.deepEqual(updated(silent, answer("new")), answer("new"));
});

Deno.test("to bound its memory, a tally forgets idle rows, and a row its idle keys", () => {
  /** A step of 1 ms comes among 2,000 others of 2 ms. At the end, its actor and event take 999 ms. */
  const rowAmong = (
    other: (n: number) => readonly [key: number, event: string],
  ) =>
    tableOf(1, (tally) => {
      for (let n = 1; n <= 2_000; n++) {
        if (n === 500) tally.add(meter(0), "read", undefined, 1, 1);
        const [key, event] = other(n);
        tally.add(meter(key), event, undefined, 2, 1);
      }
      tally.add(meter(0), "read", undefined, 999, 1);
    }).rows[0]!;
  assert.equal(rowAmong((n) => [0, `type ${n}`]).share, 999 / 1_000);
  assert.equal(rowAmong((n) => [n, "read"]).busiestShare, 999 / 5_000);
});

Deno.test("a short step has a decimal, and names no key", () => {
  assert.equal(
    longestText(row("", { longestMs: 0.4, slowest: "other" })),
    "0.4 ms",
  );
});
