/**
 * The rules of the drawing of a subtree, without a browser: its marks, its folds and its layout.
 *
 * @module
 */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { createMachine, fromPromise } from "xstate";
import { startNode } from "../../../mod.ts";
import type { Box } from "../../../src/inspector/page/chart/drawing.ts";
import {
  type Branch,
  branchOf,
  flat,
} from "../../../src/inspector/page/subtree/branches.ts";
import { flowsOf } from "../../../src/inspector/page/subtree/flows.ts";
import {
  crashesOf,
  isWithin,
  type Mark,
  markMs,
  marksOf,
} from "../../../src/inspector/page/subtree/marks.ts";
import {
  arrowOf,
  cardsOf,
  formOf,
  labelPlace,
} from "../../../src/inspector/page/subtree/places.ts";
import { pathIn } from "../../../src/inspector/page/world.ts";
import type { ActorRow } from "../../../src/inspector/watch/frame.ts";
import { entryOf } from "../../../src/inspector/watch/lifecycle_entry.ts";
import {
  type AnyRef,
  type ChildSpec,
  crash,
  type Lifecycle,
  lifecycle,
  parentOf,
  restartChild,
  startTree,
  type Strategy,
  supervisor,
} from "../../../src/otp/mod.ts";
import { tries } from "../../support/sim_scenario.ts";
import { momentOf, rowOf } from "./rows.ts";

const worker = createMachine({
  initial: "working",
  states: { working: { on: { finish: "done" } }, done: { type: "final" } },
  on: {
    boom: {
      actions: () => {
        throw new Error("boom");
      },
    },
  },
});

const owner = createMachine({
  invoke: [
    { id: "socket", systemId: "socket", src: worker },
    { id: "timer", src: worker },
  ],
});

/** The marks at `nowMs`, if all in the lifecycle had happened at the time 0. */
function marksIn(lifecycle: Lifecycle, nowMs: number): Record<string, Mark> {
  const entries = lifecycle.recent().map((event) => ({
    ...entryOf(event),
    atMs: 0,
  }));
  const crashes = crashesOf(momentOf(rowOf("root")), entries);
  return Object.fromEntries(marksOf(crashes, entries, nowMs));
}

/** A real supervisor `team` with the children `a`, `b` and `c`. */
function startTeam(restarts: number, a: Partial<ChildSpec> = {}) {
  const logic = supervisor({
    id: "team",
    strategy: "rest_for_one",
    intensity: { restarts, withinMs: 600_000 },
    children: [
      { id: "a", logic: worker, ...a },
      { id: "b", logic: owner },
      { id: "c", logic: worker },
    ],
  });
  const tree = startTree(supervisor({
    id: "root",
    strategy: "one_for_one",
    children: [{ id: "team", logic }],
  }));
  const at = (id: string) => tree.root.system.get(id);
  const marksAt = (nowMs: number) => marksIn(tree.lifecycle, nowMs);
  return { at, marksAt, [Symbol.dispose]: () => tree.stop() };
}

Deno.test("the actor in which an error began has crashed, and a machine that passed it on has restarted", () => {
  using team = startTeam(3);
  assert.deepEqual(team.marksAt(0), {});
  team.at("socket").send({ type: "boom" });
  assert.deepEqual(team.marksAt(markMs - 1), {
    "team/b": "restarted",
    "team/b/socket": "crashed",
    "team/b/timer": "restarted",
    "team/c": "restarted",
  });
  assert.deepEqual(team.marksAt(markMs), {});
});

Deno.test("a restart by hand replaces the marks of a crash just before it", () => {
  using team = startTeam(3);
  team.at("socket").send({ type: "boom" });
  restartChild(team.at("team"), "b");
  assert.deepEqual(team.marksAt(0), {
    "team/b": "renewed",
    "team/b/socket": "renewed",
    "team/b/timer": "renewed",
    "team/c": "restarted",
  });
});

Deno.test("a permanent child that completes marks no crash", () => {
  using team = startTeam(3);
  team.at("team/a").send({ type: "finish" });
  assert.deepEqual(Object.values(team.marksAt(0)), Array(5).fill("renewed"));
});

Deno.test("the siblings of a child in its backoff are held for longer than a mark lasts", () => {
  using team = startTeam(3, { intensity: { restarts: 0, withinMs: 1_000 } });
  team.at("team/a").send({ type: "boom" });
  assert.deepEqual(team.marksAt(59_000), {
    "team/b": "held",
    "team/b/socket": "held",
    "team/b/timer": "held",
    "team/c": "held",
  });
});

Deno.test("a rejection that goes to onError is no crash, but one without onError is", async () => {
  const node = await startNode({ topologies: {}, warnings: false });
  await using _ = { [Symbol.asyncDispose]: () => node.stop() };
  const src = fromPromise(() => Promise.reject(new Error("404")));
  const refs: AnyRef[] = [];
  for (const [name, onError] of [["careful", {}], ["careless"]] as const) {
    const invoke = { id: "fetch", src, ...onError && { onError } };
    const logic = createMachine({
      entry: ({ self }) => void refs.push(self),
      invoke,
    });
    node.spawn(name, logic, { restart: "temporary" });
  }
  await new Promise((resolve) => setTimeout(resolve));
  const history = lifecycle(parentOf(refs[0]!)!);
  assert.deepEqual(marksIn(history, 0), {
    "actors/careless": "restarted",
    "actors/careless/fetch": "crashed",
  });
  // A promise that is invoked again has the earlier rejection in its row.
  const crash = { atMs: Infinity, causes: ["404"] };
  const now = momentOf(
    rowOf("root"),
    rowOf("actors", "root"),
    rowOf("careful", "actors"),
    rowOf("fetch", "careful", { crash }),
  );
  assert.deepEqual(
    crashesOf(now, history.recent().map(entryOf)).map(({ path }) => path),
    ["actors/careless/fetch", "actors/careless"],
  );
});

Deno.test("a row's crash is marked although the lifecycle has dropped it", () => {
  const crash = { atMs: 5, causes: ["boom"] };
  const now = momentOf(rowOf("root"), rowOf("a", "root", { crash }));
  assert.deepEqual([...marksOf(crashesOf(now, []), [], 6)], [["a", "crashed"]]);
});

Deno.test("after any crash or restart by hand, exactly the actors that were replaced get a new mark, which says why", async () => {
  const strategies = fc.constantFrom(
    "one_for_one",
    "rest_for_one",
    "one_for_all" as const,
  );
  const paths = [
    "a",
    "in",
    "in/a",
    "in/deep",
    "in/deep/a",
    "in/deep/z",
    "in/z",
    "z",
  ];
  const acts = fc.array(fc.tuple(fc.constantFrom(...paths), fc.boolean()), {
    maxLength: 12,
  });
  const rule = fc.property(
    strategies,
    strategies,
    strategies,
    acts,
    (outer, inner, deep, acts) => {
      const level = (
        strategy: Strategy,
        restarts: number,
        middle?: ChildSpec,
      ) =>
        supervisor({
          id: "level",
          strategy,
          intensity: { restarts, withinMs: 600_000 },
          children: [{ id: "a", logic: worker }, ...middle ? [middle] : [], {
            id: "z",
            logic: worker,
          }],
        });
      const logic = level(inner, 2, { id: "deep", logic: level(deep, 1) });
      const tree = startTree(level(outer, 100, { id: "in", logic }));
      using _ = { [Symbol.dispose]: () => tree.stop() };
      const at = (path: string) => tree.root.system.get(path);
      const expected: Record<string, Mark> = {};
      const ends = new Map<string, Mark>();
      tree.lifecycle.subscribe(({ type, path }) => {
        if (type === "gave_up") ends.set(path, "gave-up");
      });
      for (const [target, isByHand] of acts) {
        const before = paths.map(at);
        ends.clear();
        if (isByHand) restartChild(parentOf(at(target))!, at(target).id);
        else {
          ends.set(target, "crashed");
          crash(at(target), new Error(`error ${tree.lifecycle.count}`));
        }
        for (const path of paths.filter((path, i) => at(path) !== before[i])) {
          expected[path] = isByHand ? "renewed" : ends.get(path) ?? "restarted";
        }
        assert.deepEqual(marksIn(tree.lifecycle, 0), expected);
      }
    },
  );
  await fc.assert(rule, { numRuns: tries(150) });
});

Deno.test("a restart is marked although the lifecycle has dropped its starts", () => {
  const entry = { sequence: 1, atMs: 0, path: "a", siblings: ["b"] };
  const marks = marksOf([], [{ ...entry, type: "restarted" }], 0);
  assert.deepEqual([...marks], [["a", "restarted"], ["b", "restarted"]]);
});

const noMarks: ReadonlyMap<string, Mark> = new Map();
const namesOf = ({ below }: Branch) =>
  below.map(({ key, isGone }) => isGone ? `(${key})` : key).join(" ");

Deno.test("an actor that is gone keeps its place for a minute, and yields it unless the order matters", () => {
  const after = (strategy: string, names: string, nowMs: number) => {
    const at = (names: string) =>
      momentOf(
        rowOf("root", undefined, { kind: "supervisor", strategy }),
        ...[...names].map((name) => rowOf(name, "root")),
      );
    const before = branchOf(at("abc"), "root", noMarks, 0);
    return namesOf(branchOf(at(names), "root", noMarks, nowMs, before));
  };
  assert.equal(after("one_for_one", "ac", 59_000), "a (b) c");
  assert.equal(after("one_for_one", "ac", 60_000), "a c");
  assert.equal(after("one_for_one", "acd", 1), "a d c");
  assert.equal(after("rest_for_one", "acd", 1), "a (b) c d");
});

Deno.test("an actor that its machine invokes again has not restarted", () => {
  const now = momentOf(
    rowOf("root", undefined, { kind: "supervisor" }),
    rowOf("a", "root"),
    rowOf("fetch", "a"),
  );
  const marksWith = (...paths: string[]) => {
    const marks = new Map(paths.map((path) => [path, "renewed" as const]));
    return flat(branchOf(now, "root", marks, 0)).map(({ mark }) => mark);
  };
  assert.deepEqual(marksWith("a/fetch"), [undefined, undefined, undefined]);
  assert.deepEqual(marksWith("a", "a/fetch"), [
    undefined,
    "renewed",
    "renewed",
  ]);
});

Deno.test("messages add up by pair of cards, and an actor without a card counts as its parent", () => {
  const now = momentOf(
    rowOf("root"),
    rowOf("a", "root"),
    rowOf("port", "a", { kind: "port" }),
    rowOf("b", "root"),
  );
  const top = branchOf(now, "root", noMarks, 0);
  const cards = cardsOf(top, formOf(top, { width: 300, height: 600 }, false));
  const counts = [
    { from: "port", to: "b", type: "ping", count: 2 },
    { from: "a", to: "b", type: "ping", count: 3 },
    { from: "a", to: "port", type: "write", count: 1 },
    { from: "b", to: "root", type: "done", count: 1 },
    { to: "b", type: "from outside", count: 1 },
  ];
  const frames = [1, 2].map((atMs) => ({
    atMs,
    frame: { atMs, messages: { counts } },
  }));
  const { flows } = flowsOf(cards, frames, (id) => pathIn(now, id));
  assert.deepEqual(
    flows.map(({ from, to, isLineage, types }) => [
      `${from.key} ${to.key}`,
      isLineage,
      ...types,
    ]),
    [["a b", false, ["ping", 10]], ["b root", true, ["done", 2]]],
  );
});

/** Families: which earlier actor gets children, and how many. */
const shapes = fc.array(
  fc.tuple(fc.nat(), fc.constantFrom(1, 1, 2, 2, 3, 5, 9, 30)),
  { minLength: 1, maxLength: 9 },
);

/** For each moment, the states that the actors take in turn. From 8 on, they are troubled. */
const courses = fc.array(fc.array(fc.nat(9), { minLength: 1, maxLength: 12 }), {
  minLength: 2,
  maxLength: 4,
});

const panes = fc.record({
  width: fc.integer({ min: 300, max: 1_600 }),
  height: fc.integer({ min: 300, max: 1_000 }),
});

function rowsOf(shape: readonly [number, number][]): ActorRow[] {
  const rows = [rowOf("root", undefined, { kind: "supervisor" })];
  for (const [pick, size] of shape) {
    const parent = rows[pick % rows.length]!.id;
    for (let i = 0; i < size; i++) {
      const kind = rows.length % 3 === 0 ? "pool" : "machine";
      rows.push(rowOf(`n${rows.length}`, parent, { kind, chart: "chart" }));
    }
  }
  return rows;
}

const overlap = (a: Box, b: Box) =>
  a.x < b.x + b.width && b.x < a.x + a.width &&
  a.y < b.y + b.height && b.y < a.y + a.height;

Deno.test("while only states change, no card moves, counts add up, and no fold hides an unhealthy actor", async () => {
  const rules = fc.property(shapes, courses, panes, (shape, course, pane) => {
    const rows = rowsOf(shape);
    let top: Branch | undefined, form;
    let places = new Map<string, string>();
    for (const states of course) {
      const now = momentOf(...rows.map((row, at) => {
        const state = states[at % states.length]!;
        const tags = state >= 8 ? ["troubled"] : [];
        return { ...row, value: `s${state}`, tags };
      }));
      top = branchOf(now, "root", noMarks, 0, top);
      form ??= formOf(top, pane, false);
      const cards = cardsOf(top, form);
      for (const card of cards) {
        const place = `${card.x} ${card.y}`;
        assert.equal(places.get(card.key) ?? place, place, `${card.key} moved`);
        assert(!cards.some((other) => other !== card && overlap(card, other)));
        if (!card.foldRows) continue;
        const counted = card.below.flatMap(({ count }) => count?.ids ?? []);
        const family = now.children.get(card.row.id)!;
        assert.deepEqual(counted.toSorted(), family.toSorted());
      }
      places = new Map(cards.map(({ key, x, y }) => [key, `${x} ${y}`]));
      for (const { id, tags } of now.actors.values()) {
        const path = pathIn(now, id);
        const isShown = ({ key, count, unhealthy }: Branch) =>
          count
            ? unhealthy! > 0 &&
              count.ids.some((one) => isWithin(path, pathIn(now, one)))
            : key === path;
        assert(tags!.length === 0 || cards.some(isShown), `${path} is hidden`);
      }
    }
  });
  await fc.assert(rules, { numRuns: tries(300) });
});

Deno.test("no arrow passes behind a card", async () => {
  const ends = fc.array(fc.tuple(fc.nat(), fc.nat()), { minLength: 10 });
  const rule = fc.property(shapes, panes, ends, (shape, pane, ends) => {
    const top = branchOf(momentOf(...rowsOf(shape)), "root", noMarks, 0);
    const form = formOf(top, pane, false);
    const [first, ...cards] = cardsOf(top, form);
    for (const pair of ends) {
      const [from, to] = pair.map((pick) => cards[pick % cards.length]!);
      if (isWithin(from!.key, to!.key) || isWithin(to!.key, from!.key)) {
        continue;
      }
      const { d, label } = arrowOf(from!, to!, form);
      if (label) continue;
      const points = [...d.matchAll(/(-?[\d.]+) (-?[\d.]+)/g)]
        .map(([, x, y]) => ({ x: Number(x), y: Number(y) }));
      points.slice(1).forEach((b, at) => {
        const a = points[at]!;
        const line = {
          x: Math.min(a.x, b.x),
          y: Math.min(a.y, b.y),
          width: Math.abs(a.x - b.x),
          height: Math.abs(a.y - b.y),
        };
        const hit = [first!, ...cards].find((card) => overlap(card, line));
        assert.equal(hit?.key, undefined, `${from!.key} to ${to!.key}: ${d}`);
      });
    }
  });
  await fc.assert(rule, { numRuns: tries(300) });
});

Deno.test("the label of a card's messages has room to be read, within the pane", async () => {
  const rule = fc.property(shapes, panes, fc.nat(), (shape, pane, pick) => {
    const top = branchOf(momentOf(...rowsOf(shape)), "root", noMarks, 0);
    const form = formOf(top, pane, false), cards = cardsOf(top, form);
    for (const peer of cards) {
      const { side, x, room } = labelPlace(
        peer,
        cards[pick % cards.length]!,
        form,
      );
      const left = side === "left" ? x - room : x;
      assert(room >= 100 && left >= 0 && left + room <= pane.width, peer.key);
    }
  });
  await fc.assert(rule, { numRuns: tries(300) });
});

Deno.test("a fold has a card for a member that is gone after its crash, and for a type with stuck actors", () => {
  const members = Array.from({ length: 9 }, (_, at) => rowOf(`m${at}`, "pool"));
  const pool = rowOf("pool", "root", { kind: "pool" });
  const now = momentOf(rowOf("root"), pool, ...members);
  const marks = new Map<string, Mark>([
    ["pool/job", "crashed"],
    ["other/job", "crashed"],
  ]);
  const fold = branchOf(now, "pool", marks, 0, undefined, ["m3"]);
  assert.equal(namesOf(fold), "pool\nactive (pool/job) pool/m3");
});

Deno.test("a fold has a card for a crash below a member that is gone, whatever its name is", () => {
  const members = Array.from({ length: 9 }, (_, at) => rowOf(`m${at}`, "pool"));
  const pool = rowOf("pool", "root", { kind: "pool" });
  const now = momentOf(rowOf("root"), pool, ...members);
  const marks = new Map<string, Mark>([
    ["pool/job", "restarted"],
    ["pool/job/fetch", "crashed"],
    ["pool/GET /a", "crashed"],
    ["pool/m3/fetch", "crashed"],
  ]);
  assert.equal(
    namesOf(branchOf(now, "pool", marks, 0)),
    "pool\nactive (pool/job/fetch) (pool/GET /a) pool/m3",
  );
});

Deno.test("a supervisor's children restart with it, although the lifecycle has dropped their stops", () => {
  const now = momentOf(
    rowOf("root", undefined, { kind: "supervisor" }),
    rowOf("team", "root", { kind: "supervisor" }),
    rowOf("a", "team"),
    rowOf("fetch", "a"),
  );
  const marksWith = (mark: Mark) =>
    flat(branchOf(now, "team", new Map([["team", mark]]), 0))
      .map(({ mark }) => mark);
  assert.deepEqual(marksWith("renewed"), ["renewed", "renewed", undefined]);
  assert.deepEqual(marksWith("gave-up"), ["gave-up", "restarted", undefined]);
});

Deno.test("20,000 actors get as many cards as 2,000", () => {
  const cardsFor = (size: number) => {
    const members = Array.from(
      { length: size },
      (_, at) =>
        rowOf(`m${at}`, "pool", {
          value: `s${at % 9}`,
          tags: at % 9 === 0 ? ["troubled"] : [],
        }),
    );
    const pool = rowOf("pool", "root", { kind: "pool" });
    const now = momentOf(rowOf("root"), pool, ...members);
    return flat(branchOf(now, "root", noMarks, 0)).length;
  };
  assert.deepEqual([cardsFor(2_000), cardsFor(20_000)], [8, 8]);
});
