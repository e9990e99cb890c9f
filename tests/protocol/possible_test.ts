import assert from "node:assert/strict";
import {
  and,
  type AnyEventObject,
  type AnyMachineSnapshot,
  createActor,
  createMachine,
  not,
  or,
  stateIn,
  StateNode,
} from "xstate";
import { possibleIn } from "../../src/protocol/messaging/possible.ts";
import { Replicas } from "../durable/replicas.ts";
import { callsOf } from "../support/count_calls.ts";
import { scenario } from "../support/sim_scenario.ts";

interface Config {
  id: string;
  type?: string;
  initial?: string;
  states?: Record<string, object>;
  on?: Record<string, unknown>;
}

const types = ["a", "b", "c", "d", "m", "m.x", "m.x.y", "mx"];

/** A machine with nested regions, history, wildcards, forbidden events, and guards that depend on other regions. */
function randomMachine(below: (limit: number) => number) {
  const any = <Item>(...all: Item[]): Item => all[below(all.length)]!;
  const all: { state: Config; path: string[] }[] = [];
  function stateAt(path: string[]): Config {
    const state: Config = { id: `s${all.length}` };
    all.push({ state, path });
    if (path.length > 3 || path.length > 1 && below(3) > 0) {
      const kind = any({}, {}, {}, { type: "final" }, { type: "parallel" });
      return Object.assign(state, kind);
    }
    const keys = ["p", any("q", "2", "constructor", "length"), "1", "t"]
      .slice(0, path.length > 0 ? 1 + below(3) : 4);
    state.states = Object.fromEntries(
      keys.map((key) => [key, stateAt([...path, key])]),
    );
    if (path.length === 0 || below(3) === 0) state.type = "parallel";
    else state.initial = any(...keys);
    if (below(5) === 0) state.states.h = { type: "history" };
    return state;
  }
  const root = stateAt([]), other = () => any(...all.slice(1));
  const guard = (): never =>
    any<() => unknown>(
      () => () => false,
      () => () => false,
      () => ({ event }: { event: AnyEventObject }) => event.type === "m.x",
      () => stateIn(`#${other().state.id}`),
      // XState looks up a path in a plain object, so it can throw below an inactive state called `constructor`.
      () => stateIn(other().path.join(".").replace(/(?<=constructor).*/, "")),
      () => any(not(guard()), and([guard()]), or([() => false, guard()])),
    )() as never;
  const transition = (effects: readonly object[]) => ({
    ...below(5) > 0 && { guard: guard() },
    ...any({}, ...effects),
  });
  for (const { state } of all) {
    state.on = {};
    for (let left = below(3); left > 0; left--) {
      const type = below(6) > 0 ? any(...types) : any("*", "m.*", "m.x.*");
      // With a target, `*` would take the event of a final state, and could enter that again for ever.
      const target = type === "*" ? [] : [{ target: `#${other().state.id}` }];
      const one = () => transition([{ actions() {} }, ...target]);
      state.on[type] = any<unknown>(undefined, one(), one(), [one(), one()]);
    }
  }
  return createMachine(root as never);
}

scenario("the possible events are those that XState's can accepts", (seed) => {
  let dice = seed % 2_147_483_646 + 1;
  const below = (limit: number): number =>
    (dice = dice * 48_271 % 2_147_483_647) % limit;
  const answers = new Set<boolean>();
  for (let machines = 0; machines < 200; machines++) {
    const actor = createActor(randomMachine(below)).start();
    for (let step = 0; step < 4; step++) {
      const snapshot: AnyMachineSnapshot = actor.getSnapshot();
      if (snapshot.status !== "active") break;
      for (const [type, isPossible] of possibleIn(snapshot)) {
        if (type.endsWith("*")) continue;
        const place: string = `${type} in ${JSON.stringify(snapshot.value)}`;
        assert.equal(isPossible, snapshot.can({ type }), place);
        answers.add(isPossible);
      }
      actor.send({ type: types[below(types.length)]! });
    }
  }
  assert.equal(answers.size, 2);
});

/** A machine with regions that open and shut. `names` gives the events of each. */
function panels(length: number, names: (n: number) => readonly string[]) {
  const regions = Array.from({ length }, (_, n) => {
    const [open = "", shut = "", ...more] = names(n);
    return [`panel${n}`, {
      initial: "shut",
      on: Object.fromEntries(more.map((type) => [type, ".shut"])),
      states: {
        shut: { on: { [open]: "open" } },
        open: { on: { [shut]: "shut" } },
      },
    }];
  });
  return createMachine({
    type: "parallel",
    states: Object.fromEntries(regions),
  });
}

/** How often XState asks a state for its transitions. */
async function questionsIn(work: () => unknown): Promise<number> {
  return (await callsOf(StateNode.prototype, "next" as never, work)).length;
}

Deno.test("finding the possible events is linear in the regions, also with wildcards", async () => {
  for (const wildcard of ["reset", "sync.*", "panelN.*"]) {
    const [few, many] = [10, 100].map((length) => {
      const machine = panels(
        length,
        (n) =>
          ["panelN.open", "panelN.shut", wildcard]
            .map((type) => type.replace("N", `${n}`)),
      );
      const snapshot = createActor(machine).getSnapshot();
      return () => possibleIn(snapshot);
    });
    const growth = await questionsIn(many!) / await questionsIn(few!);
    assert.ok(growth <= 12, `With ${wildcard}, it grows ${growth} times`);
  }
});

Deno.test("the update for a subscriber is linear in the regions", async () => {
  await using all = new Replicas();
  const node = await all.start(), counts: number[] = [];
  for (const length of [4, 40]) {
    const machine = panels(length, (n) => [`open${n}`, `shut${n}`]);
    const page = node.spawn(`page${length}`, machine);
    let seen: boolean[] = [];
    page.subscribe((snapshot) => {
      seen = ["open0", "shut0"].map((type) => snapshot.can({ type }));
    });
    await all.sim.advanceAsync(300);
    counts.push(
      await questionsIn(() => {
        page.send({ type: "open0" });
        return all.sim.advanceAsync(300);
      }),
    );
    assert.deepEqual(seen, [false, true]);
  }
  assert.ok(counts[1]! <= 12 * counts[0]!, `${counts.join(" and ")} questions`);
});

Deno.test("regions that share their events are asked through the snapshot itself", async () => {
  const snapshot = createActor(panels(16, () => ["open", "shut", "alarm"]))
    .getSnapshot();
  const built = await callsOf(Object, "create", () => {
    assert.deepEqual(possibleIn(snapshot), [["alarm", true], ["open", true]]);
  });
  assert.deepEqual(built, []);
});
