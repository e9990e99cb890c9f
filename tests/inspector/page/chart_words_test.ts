import assert from "node:assert/strict";
import { chartOf } from "../../../src/inspector/chart/chart.ts";
import {
  activeStates,
  StateTree,
} from "../../../src/inspector/chart/state_tree.ts";
import type { ActorRow } from "../../../src/inspector/watch/frame.ts";
import { groupsOf } from "../../../src/inspector/page/chart/child_states.ts";
import { layoutOf } from "../../../src/inspector/page/chart/layout.ts";
import { arrowClasses, litOf } from "../../../src/inspector/page/chart/lit.ts";
import { spokenState } from "../../../src/inspector/page/chart/spoken.ts";
import { stateAfter } from "../../../src/inspector/page/chart/state_keys.ts";
import { staysIn } from "../../../src/inspector/page/chart/words.ts";
import { everythingMachine } from "../chart/everything.ts";
import { elkHere, evenly } from "./elk.ts";

const everything = chartOf(everythingMachine)!;
const tree = new StateTree(everything);

Deno.test("a crash highlights the state before it, the path that led there and the action that threw", () => {
  const arrows = [...tree.nodes()].flatMap((node) =>
    node.transitions.filter((one) => !staysIn(node, one)).map(({ id }) => id)
  );
  const step = (number: number, to: string, ...fired: readonly string[]) => ({
    number,
    atMs: number,
    to,
    type: "go",
    fired,
  });
  const lit = litOf(everything, {
    value: "idle",
    taken: [],
    timers: [],
    steps: [
      step(1, "before the restart", arrows[0]!),
      step(2, "x:1", arrows[1]!, arrows[2]!),
      step(3, "x:1", "everything.idle~1"),
    ],
    crash: {
      sequence: 1,
      atMs: 4,
      path: "everything",
      context: {},
      causes: [],
      stack: [],
      action: { name: "arrive", source: "" },
    },
    preview: undefined,
  });
  assert.deepEqual([...lit.active], ["everything", "everything.idle"]);
  assert.deepEqual([...lit.trail], arrows.slice(1, 3));
  assert.deepEqual(lit.crash, { action: "arrive" });
});

Deno.test("timers belong to the transitions of active states that have their delay", () => {
  const timersOf = (value: string | Record<string, string>) =>
    [
      ...litOf(everything, {
        value,
        taken: [],
        timers: [{ name: "1000", atMs: 5 }, { name: "soon", atMs: 7 }],
        steps: [],
        crash: undefined,
        preview: undefined,
      }).timers.values(),
    ].map(({ atMs }) => atMs);
  assert.deepEqual(timersOf("idle"), []);
  assert.deepEqual(timersOf({ work: "first" }), [5, 7, 7]);
});

Deno.test("the active states are those of the value, from the machine inwards", () => {
  const ids = (value: Parameters<typeof activeStates>[1]) =>
    activeStates(everything, value).map(({ id }) => id);
  assert.deepEqual(ids("idle"), ["everything", "everything.idle"]);
  assert.deepEqual(ids({ both: { left: "a", right: "b" } }), [
    "everything",
    "twin",
    "everything.both.left",
    "everything.both.left.a",
    "everything.both.right",
    "everything.both.right.b",
  ]);
  assert.deepEqual(ids("toString"), ["everything"]);
  assert.deepEqual(ids(undefined), ["everything"]);
});

Deno.test("a state is told in sentences", () => {
  const say = (id: string, isActive: boolean) =>
    spokenState(tree.node(id), tree, isActive);
  assert.equal(
    say("everything.idle", true),
    "State idle, active, in everything, where it begins. Nothing yet. " +
      "Tagged healthy, waiting. On go, 1. if early and not never, to work. " +
      'On go, 2. if atLeast({"steps":4}) or never, stays. ' +
      "On go, else, to idle, left and entered again, doing arrive, leave. " +
      "On note.lost, stays. On back, to hist.",
  );
  assert.equal(
    say("everything.hist", false),
    "State hist, not active, deep history, in everything. Where we were.",
  );
  assert(
    say("everything", true).startsWith(
      "Machine everything, active, with 5 states in it. A machine that has it all.",
    ),
  );
  assert(say("twin", false).includes("in all of its 2 regions at once"));
});

Deno.test("keys go through the states and out again", async () => {
  const drawing = await layoutOf(everything, elkHere, evenly, {
    direction: "DOWN",
    folded: new Set(),
  });
  const ids = drawing.states.map(({ node }) => node.id);
  const [root, second] = ids;
  const after = (key: string, at: string, isAtState = true) =>
    stateAfter(drawing, at, key, isAtState);
  assert.equal(after("Enter", second!, false), second);
  assert.equal(after("ArrowDown", second!, false), undefined);
  assert.equal(after("ArrowDown", root!), second);
  assert.equal(after("ArrowUp", second!), root);
  assert.equal(after("ArrowLeft", root!), root);
  assert.equal(after("End", root!), ids.at(-1));
  assert.equal(after("ArrowRight", ids.at(-1)!), ids.at(-1));
  assert.equal(after("Home", second!), root);
  assert.equal(after("Escape", second!), null);
  assert.equal(after("+", second!), undefined);
});

Deno.test("children are counted by the states that they are in, most of them first", () => {
  const row = (id: string, rest: Partial<ActorRow>): [string, ActorRow] => [
    id,
    {
      id,
      name: id,
      kind: "machine",
      status: "active",
      events: 0,
      restarts: 0,
      ...rest,
    },
  ];
  const actors = new Map([
    row("a", { value: "away", tags: ["troubled"] }),
    row("b", { value: { up: "ready" } }),
    row("c", { value: { up: "ready" } }),
    row("d", { status: "error" }),
  ]);
  assert.deepEqual(groupsOf(["a", "b", "c", "d", "gone"], actors), [
    { state: "up.ready", tone: "plain", count: 2, first: "b" },
    { state: "away", tone: "troubled", count: 1, first: "a" },
    { state: "crashed", tone: "crashed", count: 1, first: "d" },
  ]);
});

Deno.test("an arrow that was taken isn't drawn as skipped, even if its guard was also false once", () => {
  const transitions = [...tree.nodes()].flatMap((node) => node.transitions);
  const ids = new Set([transitions[0]!.id]), none = new Set<string>();
  const lit = { active: none, trail: none, refused: ids, timers: new Map() };
  assert.equal(arrowClasses({ transitions }, { ...lit, taken: ids }), "taken");
  assert.equal(
    arrowClasses({ transitions }, { ...lit, taken: none }),
    "skipped",
  );
});
