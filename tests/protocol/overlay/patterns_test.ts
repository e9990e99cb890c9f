import assert from "node:assert/strict";
import * as fc from "fast-check";
import { createActor, createMachine } from "xstate";
import {
  spellingWarning,
  SubscriberIndex,
  subscriptionOf,
  wants,
} from "../../../src/protocol/overlay/patterns.ts";

const type = fc.array(fc.constantFrom("a", "ab"), {
  minLength: 1,
  maxLength: 3,
})
  .map((words) => words.join("."));
const descriptor = fc.oneof(
  type,
  type.map((it) => `${it}.*`),
  fc.constant("*"),
);
const matches = (given: string, type: string) =>
  wants(new Set([subscriptionOf(given)]), type);

Deno.test("a pattern matches what it matches in XState", async () => {
  await fc.assert(fc.property(descriptor, type, (given, type) => {
    const machine = createMachine({ on: { [given]: { actions: () => {} } } });
    assert.equal(
      matches(given, type),
      createActor(machine).getSnapshot().can({ type }),
    );
  }));
});

Deno.test("no wildcard matches events about members, or reserved types", () => {
  for (const type of ["member_in", "xstate.stop", "rookery.missed", "*"]) {
    assert(!matches("*", type) && !matches(`${type}.*`, type), type);
    assert(wants(new Set([type]), type));
  }
});

Deno.test("the index finds each matching subscriber after any change", async () => {
  const change = fc.tuple(fc.boolean(), descriptor, fc.nat(2), type);
  await fc.assert(
    fc.property(fc.array(change, { size: "medium" }), (changes) => {
      const index = new SubscriberIndex<number>();
      const model = [0, 1, 2].map(() => new Set<string>());
      for (const [adds, given, who, type] of changes) {
        const method = adds ? "add" : "delete";
        index[method](subscriptionOf(given), who);
        model[who]![method](subscriptionOf(given));
        assert.deepEqual(
          [...index.of(type)].sort(),
          [0, 1, 2].filter((n) => wants(model[n]!, type)),
        );
      }
    }),
  );
});

Deno.test("patterns of other systems get our spelling", () => {
  const spellings = {
    "*": ["#", ">", "+/door", "*.door"],
    "sensor.*": [
      "sensor/#",
      "sensor.#",
      "sensor.>",
      "sensor/*",
      "sensor*",
      "sensor.*.open",
    ],
    "home.hall.*": ["home/hall/+/open", "/home/hall/+"],
  };
  for (const [ours, theirs] of Object.entries(spellings)) {
    for (const each of theirs) {
      assert(spellingWarning(each)?.endsWith(`"${ours}"`), each);
    }
  }
  for (const fine of ["*", "a.*", "a/b", "c++", "c#", "a->b", "#general"]) {
    assert.equal(spellingWarning(fine), undefined);
    assert.equal(spellingWarning(subscriptionOf(fine)), undefined);
  }
});
