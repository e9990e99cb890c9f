/**
 * Random machines with large contexts, a child, references, timers, work, an undo list and kept events.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { reply } from "rookery";
import {
  type AnyStateMachine,
  assign,
  createMachine,
  fromPromise,
  raise,
  sendTo,
} from "xstate";
import { Dice } from "../keyed/moves_trial/dice.ts";
import { changeUnfrozen, Edits, type Mix } from "./edits.ts";

/** Each state has random actions for these events. Their field `n` is the seed of an edit, and `data` may be kept. */
export const editTypes: readonly string[] = ["e0", "e1", "e2", "e3"];

/**
 * The machine also replies to `read`, and throws on `fail` after an edit. On `probe`, it and its child pass their data
 * to the function `probe`.
 */
export function randomMachine(
  seed: number,
  mix: Mix,
  version: number,
  probe: (data: unknown) => void,
): AnyStateMachine {
  const { chance, pick, some } = new Dice(`machine ${seed}`);
  const hasRef = chance(0.3), names = some(2, 4, (at) => `s${at}`);
  const set = (fields: (given: any) => object): any => assign(fields as any);
  const edit = (name: string) =>
    set(({ context, event }) => ({
      [name]: new Edits(event.n ?? 1, mix).next(context[name]),
    }));
  const visit = (run: (data: unknown) => void) =>
    set(({ context }) => {
      [context.a, context.b].forEach((data) => run(data));
      return {};
    });
  const keepEvent = set(({ event }) => ({
    last: event.type === "kept" ? event : null,
  }));
  const actions = [
    ...["a", "a", "a", "b", "c"].map(edit),
    set(({ context: { a, undo } }) => ({ undo: [a, ...undo.slice(0, 1)] })),
    set(({ context: { a, undo } }) => ({
      a: undo[0] ?? a,
      undo: undo.slice(1),
    })),
    set(({ event }) => ({ c: event.data })),
    visit(changeUnfrozen),
    keepEvent,
    sendTo("child", ({ event }: any) => ({ type: "edit", n: event.n })),
    raise(({ context }: any) => ({ type: "kept", data: context.b }), {
      delay: 700,
      id: "later",
    }),
  ];
  const transition = () => ({
    actions: some(1, 3, () => pick(actions)),
    ...chance(0.5) && { target: pick(names) },
  });
  const onDone = { actions: set(({ event }) => ({ b: event.output })) };
  const state = () => ({
    ...chance(0.3) && { invoke: { src: "fetch", onDone } },
    ...chance(0.3) && { after: { 900: { actions: edit("a") } } },
    on: Object.fromEntries(editTypes.map((type) => [type, transition()])),
  });
  const refuse = set(() => {
    // The stack would differ between the twins, and may be stored.
    throw Object.assign(new Error("refused"), { stack: "" });
  });
  const child = createMachine({
    context: ({ input }: any) => ({ a: input }),
    on: { edit: { actions: edit("a") }, probe: { actions: visit(probe) } },
  });
  const fetch = fromPromise(() =>
    Promise.resolve(new Edits(seed + 1, mix).value(150))
  );
  const config: any = {
    version: `v${version}`,
    context({ spawn }: any) {
      const edits = new Edits(seed, mix);
      const a = edits.value(600), b = edits.value(200);
      const ref = spawn("child", { id: "child", input: b });
      return { a, b, c: 0, undo: [], ...hasRef && { ref } };
    },
    on: {
      kept: { actions: keepEvent },
      read: { actions: reply(({ context }: any) => context.a) },
      fail: { actions: [edit("a"), refuse] },
      probe: { actions: [visit(probe), sendTo("child", { type: "probe" })] },
    },
    initial: "s0",
    states: Object.fromEntries(names.map((name) => [name, state()])),
  };
  return createMachine(config, { actors: { child, fetch } });
}
