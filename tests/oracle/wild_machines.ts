/**
 * Random machines that use all of XState, mistakes included, and log each call of their functions. Those of `machines.ts`
 * keep to what a node can store.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any -- random machines have no types
import assert from "node:assert/strict";
import * as xstate from "xstate";

const x: any = xstate;

export const eventTypes = ["a", "b", "c", "d.e"];

export type Log = (...parts: unknown[]) => void;

export function randomOf(seed: number) {
  const random = (below: number): number => {
    seed = Math.imul(seed ^ seed >>> 15, 0x2c1b3c6d) + 0x9e3779b9 | 0;
    return (seed >>> 8) % below;
  };
  return {
    random,
    pick: (list: readonly any[]): any => list[random(list.length)],
    some: (make: () => any, max = 2): any[] =>
      Array.from({ length: random(max + 1) }, make),
    shuffled: <Item>(list: readonly Item[]): Item[] =>
      list.map((item) => ({ item, rank: random(100) }))
        .sort((a, b) => a.rank - b.rank).map(({ item }) => item),
  };
}

/** What a few machines have, so that XState must take their steps. */
const oddities: readonly ((root: any, state: any) => unknown)[] = [
  (root) => root.states.back = { type: "history", history: "deep" },
  (root) => root.options = { maxIterations: 2 },
  (root, state) => root.states.twin = { id: state.id },
  (_, state) => state.initial = "missing",
  (root) => root.output = { mapped: () => 1 },
];

/** The versions of one seed have the same tree of states. They differ in everything else, and those above 1 in their initial states. */
export function wildMachine(seed: number, version: number, log: Log): any {
  const states: any[] = [];
  const root = treeOf(randomOf(seed), states, version);
  const { random, pick, some } = randomOf(seed * 8 + version + 1);
  const anyId = () => `#${pick(states).id.replaceAll(".", "\\.")}`;
  let places = 0;
  const logged = (result: (given: any) => unknown = () => {}) => {
    const place = places++;
    return (given: any, params?: unknown) => {
      log(place, Object.keys(given), given.context?.n, given.event, params);
      return result(given);
    };
  };
  const count = () => x.assign({ n: logged(({ context }) => context.n + 1) });
  const named = (type: string) =>
    pick([
      type,
      { type },
      { type, params: 1 },
      { type, params: logged(() => 2) },
    ]);
  const guard = (): any =>
    pick([
      () => logged(({ context }) => context.n % 3 === 0),
      () => named("even"),
      () => x.and([guard(), x.not(guard())]),
      () => x.stateIn(anyId()),
      () =>
        logged(({ context }) =>
          context.n === 23 ? assert.fail("guard") : context.n % 5 === 1
        ),
    ])();
  const action = (): any =>
    pick([
      logged,
      count,
      count,
      () => named(pick(["note", "count", "missing"])),
      () =>
        x.assign(logged(({ context }) => ({
          n: context.n + 2,
          [`k${context.n % 3}`]: 1,
        }))),
      () =>
        x.assign({
          kept: logged(({ spawn }) => spawn("child", { id: "kept" }).id),
          fixed: 1,
        }),
      () =>
        x.raise(
          { type: pick(eventTypes) },
          pick([{}, { delay: 5, id: "late" }]),
        ),
      () => x.emit(logged(() => ({ type: "emitted" }))),
      () => random(2) ? x.stopChild("kept") : x.cancel("late"),
      () => logged(({ context }) => context.n === 31 && assert.fail("action")),
      () => {
        const inner = some(action), asked = guard();
        return x.enqueueActions(({ enqueue, check }: any) =>
          check(asked) && inner.forEach((it) => enqueue(it))
        );
      },
    ])();
  const actions = (max: number): any[] => {
    const list = some(action, max), mistake = random(300);
    if (mistake === 0) list.push(pick([false, undefined]));
    // A hole, as in `[a, , b]`.
    else if (mistake < 4) list[list.length + 1] = action();
    return list;
  };
  const transition = (isGuarded = !random(2)): any => ({
    target: random(4) ? (random(12) ? anyId() : some(anyId)) : undefined,
    reenter: !random(4),
    guard: isGuarded ? guard() : undefined,
    actions: actions(2),
  });
  const eventless = () => [transition(true), transition(random(20) > 0)];
  for (const state of states) {
    const hasChild = !random(5), child = `child_${state.id}`;
    const inner = Object.keys(state.states);
    const key = version > 1 ? pick(inner) : inner.at(-1);
    const keys = [...eventTypes, ...eventTypes, "d.*", "*"];
    Object.assign(state, {
      tags: some(() => pick(states).id),
      entry: actions(1).concat(
        hasChild ? x.sendTo(child, { type: pick(eventTypes) }) : [],
      ),
      exit: actions(1),
      // XState runs the initial actions of a parallel state too.
      initial: state.type === "compound" || inner.length === 2
        ? { target: key, actions: actions(1) }
        : undefined,
      on: Object.fromEntries(
        some(() => [pick(keys), [transition(), ...some(transition, 1)]], 3),
      ),
      always: random(6) ? undefined : eventless(),
      after: random(6) ? undefined : { 5: transition() },
      onDone: state === root || random(2) ? undefined : transition(),
      output: pick([undefined, { fixed: 1 }, logged((it) => it.context.n)]),
      invoke: hasChild
        ? {
          id: child,
          src: "child",
          input: logged(),
          onSnapshot: random(4) ? undefined : {},
          onError: random(2) ? undefined : transition(),
        }
        : undefined,
    });
  }
  oddities[random(oddities.length * 6)]?.(root, pick(states));
  if (root.states.back) root.on.a = ".back";
  return x.createMachine(
    { ...root, context: { n: 0 } },
    {
      actions: { note: logged(), count: count() },
      guards: { even: logged(({ context }) => context.n % 2 === 0) },
      actors: {
        child: x.fromTransition(
          (n: number, { type }: any) =>
            type === "c" && n ? assert.fail("child") : n + 1,
          0,
        ),
      },
    },
  );
}

/** The keys of a state's children, by version. An object sorts those that are numbers, whenever they were added. */
const childKeys = [["p", "q", "r"], ["1", "2", "p"], ["p", "q", "r"]];

/** Adds each state to `all`. */
function treeOf(
  chance: ReturnType<typeof randomOf>,
  all: any[],
  version: number,
  depth = 0,
  mayEnd = false,
): any {
  const { random, pick } = chance;
  const types = ["compound", "compound", "parallel"];
  if (depth > 0) types.push("atomic", "atomic");
  else if (!random(10)) types.push("atomic", "final");
  const isFinal = mayEnd && !random(depth > 1 ? 3 : 8);
  const type = isFinal ? "final" : depth > 2 ? "atomic" : pick(types);
  const state: any = { id: `v${version}.s${all.length}`, type, states: {} };
  all.push(state);
  if (type !== "compound" && type !== "parallel") return state;
  const keys = childKeys[version]!.slice(0, 1 + random(3));
  for (const key of keys) {
    const isLast = key === keys.at(-1);
    state.states[key] = treeOf(chance, all, version, depth + 1, !isLast);
  }
  return state;
}
