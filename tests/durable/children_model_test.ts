import assert from "node:assert/strict";
import type { Append } from "../../src/ports/store.ts";
import { alsoFrozen } from "../freeze/also_frozen.ts";
import { inFullRun } from "../support/sim_scenario.ts";
import { intercepted } from "../support/store_link.ts";
import { childViolationsOf } from "./children_model.ts";
import type { Mutation } from "./model_cluster.ts";

alsoFrozen(
  "durable children get their events in order, end once, and go with their parents",
  async (seed) => assert.deepEqual(await childViolationsOf(seed), []),
  { known: [3225552264, 1068], count: 24 },
);

/** Changes each append on its way to the store. */
function changing(change: (append: Append) => Append): Mutation {
  return (store) =>
    intercepted(
      store,
      (call, method, [batch]) =>
        method === "append"
          ? store.append((batch as Append[]).map(change))
          : call(),
    );
}

const replacing = (pattern: RegExp, text: string) =>
  changing((append) => ({
    ...append,
    state: append.state.replace(pattern, text),
  }));

const mutations: [string, Mutation, RegExp][] = [
  [
    "takes new signals for repeats",
    replacing(/(?<="parent":\{"id":"[^"]+","n":)\d+/, "999"),
    /^(?!audit).* (got the|has lost) events/,
  ],
  [
    "forgets the children of a parent",
    replacing(/,"children":\[[^\]]*\]/, ""),
    /started twice|orphan/,
  ],
  [
    "drops the marks of descendants' events",
    changing((append) => {
      const sent = append.commit?.sent?.map(({ to, body }) => (
        { to, body: body.replace(/^@.*\n/, "") }
      ));
      return { ...append, commit: { ...append.commit!, sent } };
    }),
    /deleted tree has reached/,
  ],
  [
    "writes a new actor without looking for its creation",
    changing((append) => ({
      ...append,
      commit: { ...append.commit!, unseen: undefined },
    })),
    /input/,
  ],
];

// These check the model, not the product.
for (const [name, mutation, expected] of mutations) {
  Deno.test(
    inFullRun(`the model of children notices a store that ${name}`),
    async () => {
      for (let seed = 1; seed <= 100; seed++) {
        const violations = await childViolationsOf(seed, mutation);
        if (violations.some((text) => expected.test(text))) {
          return;
        }
      }
      assert.fail("no seed notices it");
    },
  );
}
