/**
 * Edits a random context and its frozen twin alike. The stored text, a caller's copy, a mirror and a patched view must be equal
 * for both. A change in place either throws, or shows in all of them.
 *
 * @module
 */
import assert from "node:assert/strict";
import { replaceParts } from "../../src/statecharts/replace_parts.ts";
import { diff, patched } from "../../src/wire/patch.ts";
import { encodeValue, type References } from "../../src/wire/values/encode.ts";
import { freezeContext } from "../../src/wire/values/frozen.ts";
import { constantOf } from "../../src/wire/values/frozen_runs.ts";
import { snapshotCopy } from "../../src/wire/values/local_copy.ts";
import {
  type TrackedCopy,
  trackedCopy,
} from "../../src/wire/values/tracked_copy.ts";
import { Dice } from "../keyed/moves_trial/dice.ts";
import { isFullRun, scenario, someOf } from "../support/sim_scenario.ts";
import {
  assertRefusesChanges,
  changeUnfrozen,
  Edits,
  type Mix,
  mixes,
} from "./edits.ts";

const references: References = {
  write: () => undefined,
  read: () => undefined,
};

for (const mix of someOf("frozen mixes", mixes)) {
  scenario(`a frozen context reads like its twin: ${mix}`, (seed) => {
    const twin = readings(seed, mix, false);
    for (const [what, text] of readings(seed, mix, true)) {
      assert.ok(text === twin.next().value![1], `${what} differs`);
    }
  }, { count: isFullRun ? 64 : 16 });
}

function* readings(
  seed: number,
  mix: Mix,
  freezes: boolean,
): Generator<readonly [what: string, text: unknown], undefined> {
  const { chance, pick } = new Dice(`story ${seed}`);
  const edits = new Edits(seed, mix), paths = new Dice(`paths ${seed}`);
  let context: Record<string, unknown> = {
    a: edits.value(900),
    b: edits.value(200),
    c: 1,
  };
  let before: unknown, mirror: TrackedCopy | undefined, earlier = context;
  let shown: unknown;
  for (let step = 0; step < 60; step++) {
    if (freezes) {
      freezeContext(context, before);
      assertRefusesChanges(context, paths);
    }
    // Each reader skips some steps, as saves and slow viewers do.
    const stored = replaceParts(context, (part) => constantOf(part) ?? part);
    if (chance(0.3)) {
      const { length } = encodeValue(stored, { isBlank: freezes });
      yield [`The length of step ${step}`, length];
    }
    if (chance(0.7)) {
      yield [`The text of step ${step}`, encodeValue(stored)];
    }
    if (chance(0.25)) {
      const copy = freezes
        ? snapshotCopy({ context }, references)
        : { context };
      yield [`The copy of step ${step}`, encodeValue(copy)];
      // What a caller does to its copy must not reach the actor.
      if (freezes) changeUnfrozen(copy);
    }
    if (chance(0.7)) {
      const next = trackedCopy({ context }, mirror);
      yield [
        `The mirror of step ${step}`,
        JSON.stringify([next.value, next.isPlain]),
      ];
      // If a list has one object twice, the twins may get different patches with the same result.
      const patch = mirror && diff(mirror.value, next.value);
      shown = patch ? patched(shown, JSON.parse(patch)) : shown ?? next.value;
      yield [`The patched view of step ${step}`, JSON.stringify(shown)];
      mirror = next;
    }
    before = context;
    const name = pick(["a", "a", "b", "c"]);
    if (chance(0.05)) [context, earlier] = [earlier, context];
    else if (chance(0.06)) context = { ...context, c: context.a };
    else if (chance(0.15)) changeUnfrozen(context);
    else context = { ...context, [name]: edits.next(context[name]) };
  }
}
