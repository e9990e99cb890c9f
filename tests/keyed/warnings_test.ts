// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromSteps } from "rookery/durable";
import { assign, createMachine, setup } from "xstate";
import { Warnings } from "../../src/keyed/warnings.ts";
import { add, keysUpTo, Nodes, room } from "./rooms.ts";

class Board {}

/** Uses three keys of a machine for a while on one node. Returns the messages of its warnings. */
async function warningsOf(machine: any, options = {}): Promise<string[]> {
  await using all = new Nodes();
  const node = await all.host(machine, options, {});
  for (const key of ["ada", "bob", "ada", "eve"]) {
    await all.settle(node.actor("room", key).ask(add));
    await all.pass(2_000);
  }
  assert.deepEqual(all.seen("state_lost"), []);
  return all.seen("state_warning").map(({ actor, message }) =>
    `${actor}: ${message}`
  );
}

const on = { add: { actions: () => {} } };
const steps = fromSteps(() => new Promise(() => {}));

const problems: Record<
  string,
  [machine: any, expected: RegExp, options?: object]
> = {
  "a class instance": [
    createMachine({ context: () => ({ board: new Board() }), on }),
    /can't move.*context\.board.*Board/,
  ],
  "a function": [
    createMachine({ context: () => ({ score: () => 1 }), on }),
    /can't move.*context\.score.*Use data instead/,
  ],
  "a value under a name that differs from key to key": [
    createMachine({
      context: ({ input }: any) => ({ boards: { [input]: new Board() } }),
      on,
    }),
    /context\.boards\.ada/,
    { input: (key: string) => key },
  ],
  "a value that only a later step adds": [
    createMachine({
      after: { 1_500: { actions: assign({ board: () => new Board() }) } },
      on,
    }),
    /context\.board/,
  ],
  "a child without a name": [
    createMachine({ context: ({ spawn }) => ({ child: spawn(room) }), on }),
    /can't move.*Add it to setup/,
  ],
  "fromSteps in a grandchild": [
    setup({
      actors: {
        child: setup({ actors: { steps } }).createMachine({
          invoke: { src: "steps" },
        }),
      },
    }).createMachine({ invoke: { src: "child" }, on }),
    /fromSteps, whose finished steps run again/,
  ],
};

for (const [what, [machine, expected, options]] of Object.entries(problems)) {
  Deno.test(`a single node warns once of ${what}`, async () => {
    const warnings = await warningsOf(machine, options);
    assert.equal(warnings.length, 1, warnings.join("\n"));
    assert.match(warnings[0]!, /^room\/ada: /);
    assert.match(warnings[0]!, expected);
  });
}

Deno.test("a state that can move causes no warning", async () => {
  assert.deepEqual(await warningsOf(room, { input: () => null }), []);
});

Deno.test("the check of a state doesn't make a key owe a reply", async () => {
  await using all = new Nodes();
  const keeps = createMachine({
    on: { add: { actions: assign({ last: ({ event }) => event }) } },
  });
  const actor = (await all.host(keeps, {}, {})).actor("room", "1");
  for (let left = 3; left > 0; left--) {
    assert.equal((await all.settle<any>(actor.ask(add))).status, "active");
    await all.pass(1_500);
  }
  assert.deepEqual(all.seen("state_warning"), []);
});

Deno.test("different errors are reported up to a limit, which hides no use of a feature", () => {
  const actors: string[] = [];
  const warnings = new Warnings(({ actor }) => actors.push(actor));
  for (const n of keysUpTo(101)) {
    warnings.unsendable(n, new Error(`context.${"x".repeat(Number(n))}: no`));
  }
  warnings.uses("last", "steps");
  assert.deepEqual(actors, [...keysUpTo(100), "last"]);
});

Deno.test("a refusal is reported once for each reason, whichever host gives it", () => {
  const messages: string[] = [];
  const warnings = new Warnings(({ message }) => messages.push(message));
  warnings.refused("room/a", "b", "room/a has no state open");
  warnings.refused("room/b", "c", "room/b has no state open");
  warnings.refused("room/c", "b", "room/c has no state closed");
  assert.deepEqual(messages.map((text) => text.split(" ").at(-1)), [
    "open",
    "closed",
  ]);
});
