import assert from "node:assert/strict";
import { fromHandlers } from "rookery";
import { createMachine } from "xstate";
import { type ChartNode, chartOf } from "../../../src/inspector/chart/chart.ts";
import { StateTree } from "../../../src/inspector/chart/state_tree.ts";
import type {
  Box,
  Drawing,
  DrawnArrow,
  Point,
} from "../../../src/inspector/page/chart/drawing.ts";
import type { Way } from "../../../src/inspector/page/chart/graph.ts";
import { layoutOf } from "../../../src/inspector/page/chart/layout.ts";
import { fitted } from "../../../src/inspector/page/chart/view.ts";
import type { Line } from "../../../src/inspector/page/chart/words.ts";
import { allCharts } from "../chart/charts.ts";
import { everythingMachine } from "../chart/everything.ts";
import { elkHere, evenly } from "./elk.ts";
import { contains, overlap, overlapsIn } from "./overlaps.ts";

const everything = chartOf(everythingMachine)!;
const layout = (
  chart: ChartNode,
  { direction = "DOWN", folded = [] }: {
    readonly direction?: Way["direction"];
    readonly folded?: readonly string[];
  } = {},
) => layoutOf(chart, elkHere, evenly, { direction, folded: new Set(folded) });
const stateIn = ({ states }: Drawing, id: string) =>
  states.find(({ node }) => node.id === id)!;
const machine = (config: unknown) => chartOf(createMachine(config as never))!;

/** The pane of the chart in a window of 1366 by 768 px. */
const laptop = { width: 760, height: 540 };
const overview = (chart: ChartNode, elk = elkHere) =>
  layoutOf(chart, elk, evenly, {
    direction: "DOWN",
    folded: new Set(),
    overviewIn: laptop,
  });
const numbered = (length: number, stateAt: (at: number) => object) =>
  Object.fromEntries(
    Array.from({ length }, (_, at) => [`processing${at}`, stateAt(at)]),
  );
const ring = (length: number) => ({
  initial: "processing0",
  states: numbered(
    length,
    (at) => ({ entry: "note", on: { next: `processing${(at + 1) % length}` } }),
  ),
});

for (const chart of await allCharts()) {
  Deno.test(`nothing covers anything else in the chart of ${chart.id}`, async () => {
    const drawing = await layout(chart);
    const tree = new StateTree(chart);
    assert.deepEqual(
      drawing.states.map(({ node }) => node.id).sort(),
      [...tree.nodes()].map(({ id }) => id).sort(),
    );
    // Arrows to both regions of `twin` at once must cross their borders.
    const overlaps = overlapsIn(drawing)
      .filter((text) => !text.includes("(twin → everything.both."));
    assert.deepEqual(overlaps, []);
    for (const arrow of drawing.arrows) {
      assert(isConnected(drawing, arrow), `${arrow.from} → ${arrow.to}`);
    }
    assert.deepEqual(transitionsIn(drawing), transitionsOf(tree));
  });
}

Deno.test("several transitions between two states are several arrows", async () => {
  const chart = machine({
    id: "m",
    initial: "a",
    states: {
      a: {
        on: {
          go: [{ guard: "x", target: "b" }, { guard: "y", target: "b" }, "b"],
        },
      },
      b: {},
    },
  });
  const { arrows } = await layout(chart);
  assert.deepEqual(arrows.map(textOf), ["go 1. if x", "go 2. if y", "go else"]);
  assert.equal(
    new Set(arrows.map(({ points }) => JSON.stringify(points))).size,
    3,
  );
});

Deno.test("a state has lines for its actions, its actors and the transitions that don't leave it", async () => {
  const drawing = await layout(everything);
  assert.deepEqual(rowsOf(drawing, "everything.idle"), [
    'go 2. if atLeast({"steps":4}) or never',
    "go else: arrive, leave → itself",
    "note.lost",
  ]);
  assert.deepEqual(rowsOf(drawing, "everything.work").slice(0, 3), [
    "entry: arrive",
    "runs: job",
    "runs: job",
  ]);
});

Deno.test("a folded state replaces those in it, and arrows between the same states are one", async () => {
  const chart = machine({
    id: "m",
    initial: "open",
    states: {
      open: {
        initial: "a",
        states: {
          a: { on: { add: "#m.end", next: "b" } },
          b: { on: { go: "#m.end" } },
        },
        on: { stop: "end" },
      },
      end: { on: { again: "open.b" } },
    },
  });
  const drawing = await layout(chart, { folded: ["m.open"] });
  assert.deepEqual(
    drawing.states.map(({ node, inside }) => [node.id, inside]),
    [
      ["m", "open"],
      ["m.open", "folded"],
      ["m.end", "none"],
    ],
  );
  assert.deepEqual(drawing.arrows.map(textOf), ["stop", "add +1", "again"]);
  assert.deepEqual(transitionsIn(drawing).length, 4);
});

Deno.test("states and regions are in the order of the machine, and regions start and end together", async () => {
  const chain = (prefix: string, count: number) => ({
    initial: `${prefix}0`,
    states: Object.fromEntries(
      Array.from({ length: count }, (_, at) => [`${prefix}${at}`, {
        on: { next: `${prefix}${(at + 1) % count}` },
      }]),
    ),
  });
  const chart = machine({
    id: "m",
    type: "parallel",
    states: { a: chain("a", 2), b: chain("b", 5), c: chain("c", 3) },
  });
  for (const direction of ["DOWN", "RIGHT"] as const) {
    const [along, across, size] = direction === "DOWN"
      ? ["y", "x", "height"] as const
      : ["x", "y", "width"] as const;
    const drawing = await layout(chart, { direction });
    const regions = ["m.a", "m.b", "m.c"].map((id) => stateIn(drawing, id));
    const inOrder = (values: readonly number[]) =>
      assert.deepEqual(values, values.toSorted((a, b) => a - b));
    inOrder(regions.map((region) => region[across]));
    assert.equal(new Set(regions.map((region) => region[along])).size, 1);
    assert.equal(new Set(regions.map((region) => region[size])).size, 1);
    inOrder([0, 1, 2, 3, 4].map((at) => stateIn(drawing, `m.b.b${at}`)[along]));
    assert.deepEqual(overlapsIn(drawing), []);
  }
});

Deno.test("if too many arrows lead to a distant state, lines in their states replace them", async () => {
  const failing = (i: number) => [`s${i}`, {
    on: {
      fail: { target: "#m.down", actions: "noteAllThatIsKnownAboutIt" },
      next: `s${(i + 1) % 9}`,
      lost: { target: "#m.down", actions: "noteAllThatIsKnownAboutIt" },
    },
  }];
  const chart = machine({
    id: "m",
    initial: "up",
    states: {
      up: {
        initial: "s0",
        states: Object.fromEntries(
          Array.from({ length: 9 }, (_, i) => failing(i)),
        ),
        on: { end: "down" },
      },
      down: { type: "final" },
    },
  });
  const drawing = await layout(chart);
  const into = drawing.arrows.filter(({ to }) => to === "m.down");
  assert.deepEqual(into.map(textOf), ["end"]);
  assert.deepEqual(rowsOf(drawing, "m.up.s3"), [
    "fail noteAllThatIsKnownAboutIt → down",
    "lost noteAllThatIsKnownAboutIt → down",
  ]);
  assert.deepEqual(overlapsIn(drawing), []);
});

Deno.test("names can contain anything", async () => {
  const hostile = [
    "__proto__",
    "s0",
    "drawing",
    'a"b',
    "<g>",
    " ",
    "x".repeat(400),
  ];
  const chart = machine({
    id: "m",
    initial: hostile[0],
    states: Object.fromEntries(hostile.map((name, at) => [name, {
      on: { [`to ${name}`]: { target: `#${at}` } },
      id: String(at),
    }])),
  });
  const drawing = await layout(chart);
  assert.equal(drawing.states.length, chart.states.length + 1);
  assert.deepEqual(overlapsIn(drawing), []);
});

Deno.test("a chart that ELK can't lay out in one direction gets the other", async () => {
  const drawing = await layoutOf(
    everything,
    (graph) =>
      graph.layoutOptions?.["elk.direction"] === "DOWN"
        ? Promise.reject(new Error("no"))
        : elkHere(graph),
    evenly,
    { direction: "DOWN", folded: new Set() },
  );
  assert.deepEqual(overlapsIn(drawing), []);
  await assert.rejects(
    layoutOf(everything, () => Promise.reject(new Error("no")), evenly, {
      direction: "DOWN",
      folded: new Set(),
    }),
    /ELK cannot lay out this chart/,
  );
});

Deno.test("long actions give way to a guard, and a re-entry and an unreachable transition say so", async () => {
  const actions = ["storeReading", "notifyOperator", "resetCounter"];
  const drawing = await layout(machine({
    id: "m",
    initial: "a",
    on: { reset: { target: ".a", reenter: true } },
    states: {
      a: {
        on: {
          read: [
            { guard: "isPlausible", actions },
            { target: "b", reenter: true },
            { guard: "isLate", target: "b" },
          ],
        },
      },
      b: {},
    },
  }));
  assert.match(
    rowsOf(drawing, "m.a")[0]!,
    /^read 1\. if isPlausible: storeReading.*…$/,
  );
  assert.deepEqual(drawing.arrows.map(textOf), [
    "reset re-enters m",
    "read else",
    "read never taken",
  ]);
});

Deno.test("the label of a long arrow is beside its source, whichever way the arrow points", async () => {
  const { initial, states } = ring(8);
  states.processing0 = { on: { next: "processing1", skip: "processing7" } };
  const drawing = await layout(machine({ initial, states }));
  for (const { from, label } of drawing.arrows) {
    assert(Math.abs(label!.y - stateIn(drawing, from).y) < 120, from);
  }
});

for (
  const [shape, config] of Object.entries({
    "one chain": ring(24),
    "a nested chain": { initial: "outer", states: { outer: ring(23) } },
    "eight regions": { type: "parallel", states: numbered(8, () => ring(2)) },
  })
) {
  Deno.test(`the overview of 24 states in ${shape} has all arrows, and names of 10 px on a laptop`, async () => {
    const chart = machine(config), drawing = await overview(chart);
    assert(fitted(drawing, laptop).scale * 13 >= 10);
    assert.equal(drawing.states.length, 25);
    assert.deepEqual(
      transitionsIn(drawing),
      transitionsOf(new StateTree(chart)),
    );
    assert(drawing.arrows.every((arrow) => isConnected(drawing, arrow)));
    assert.deepEqual(overlapsIn(drawing), []);
  });
}

Deno.test("an overview has one arrow from a state to another, and survives a layout that fails", async () => {
  const chart = machine({
    initial: "a",
    states: { a: { on: { go: "b", run: "b" } }, b: {} },
  });
  const fail = () => Promise.reject(new Error("no"));
  let calls = 0;
  const { arrows } = await overview(
    chart,
    (graph) => calls++ === 0 ? fail() : elkHere(graph),
  );
  assert.deepEqual(
    arrows.map(({ transitions, label }) => [transitions.length, label]),
    [[2, undefined]],
  );
  assert.equal(calls, 2);
  await assert.rejects(overview(chart, fail), /cannot lay out this overview/);
});

Deno.test("only a large chart gets the cheaper placement", async () => {
  const placements: unknown[] = [];
  for (const length of [24, 160]) {
    const drawing = await layoutOf(
      machine(ring(length)),
      (graph) => {
        placements.push(
          graph.layoutOptions!["elk.layered.nodePlacement.strategy"],
        );
        return elkHere(graph);
      },
      evenly,
      { direction: "DOWN", folded: new Set() },
    );
    assert.deepEqual(overlapsIn(drawing), []);
  }
  assert.deepEqual(placements, ["NETWORK_SIMPLEX", "BRANDES_KOEPF"]);
});

/** Whether an arrow starts and ends on the borders of its states. */
function isConnected(
  drawing: Drawing,
  { from, to, points }: DrawnArrow,
): boolean {
  const starts = [stateIn(drawing, from), ...drawing.rings];
  return starts.some((box) => isOnBorder(points[0]!, box)) &&
    isOnBorder(points.at(-1)!, stateIn(drawing, to));
}

function isOnBorder({ x, y }: Point, box: Box): boolean {
  const dot = { x: x - 1.5, y: y - 1.5, width: 3, height: 3 };
  return overlap(box, dot) && !contains(box, dot);
}

/** Ids of the transitions in a drawing, one for each target or row. */
function transitionsIn({ arrows, states }: Drawing): string[] {
  return [
    ...arrows.flatMap(({ transitions }) => transitions.map(({ id }) => id)),
    ...states.flatMap(({ rows }) =>
      rows.flatMap(({ transitions }) => transitions)
    ),
  ].sort();
}

function transitionsOf(tree: StateTree): string[] {
  return [...tree.nodes()].flatMap(({ id, transitions }) =>
    transitions.flatMap((one) => {
      const { targets = [] } = one;
      const isRow = targets.every((target) => target === id);
      return isRow ? [one.id] : targets.map(() => one.id);
    })
  ).sort();
}

function rowsOf(drawing: Drawing, id: string): string[] {
  return stateIn(drawing, id).rows.map(lineText);
}

function textOf({ label }: DrawnArrow): string {
  return label?.lines.map(lineText).join(" ") ?? "";
}

function lineText({ glyph, trigger, note }: Line): string {
  const text = [trigger, note].filter((part) => part !== undefined).join(" ");
  return trigger === undefined && glyph ? `${glyph}: ${text}` : text;
}

Deno.test("no arrow runs through the rows of a state that it enters", async () => {
  const run = () => Promise.resolve();
  for (const names of [["pay", "refund"], ["a", "b", "recalculate"]]) {
    const work = Object.fromEntries(names.map((name) => [name, run]));
    const logic = fromHandlers({ context: {}, handlers: { hold() {} }, work });
    assert.deepEqual(overlapsIn(await layout(chartOf(logic as never)!)), []);
  }
});
