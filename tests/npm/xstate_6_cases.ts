/**
 * Tests that `xstate_test.ts` runs without the project's lock file. If XState 6 were among the project's packages, Deno would
 * give it to other packages as their peer.
 *
 * @module
 */
import assert from "node:assert/strict";
import { createMachine, setup } from "xstate";
import { Fleet } from "../durable/fleet.ts";

const version = "6.0.0-alpha.52";
const six = await import(`npm:xstate@${version}`);
const work = six.createAsyncLogic({ run: () => Promise.resolve() }) as never;
const inline = createMachine({ id: "inner", invoke: { src: work } });

for (
  const [logic, place] of [
    [six.createMachine({}), "it"],
    [work, "it"],
    [setup({ actors: { work } }).createMachine({}), 'the actor "work"'],
    [
      setup({ actors: { inline } }).createMachine({}),
      'the invoke of "inner" of the actor "inline"',
    ],
  ] as [never, string][]
) {
  Deno.test(`host and spawn refuse XState 6 by name: ${place}`, async () => {
    const { node } = await new Fleet().start();
    for (const verb of ["host", "spawn"] as const) {
      assert.throws(
        () => Reflect.apply(node[verb], node, ["six", logic]),
        new RegExp(`Cannot ${verb} six: ${place} is logic of XState 6`),
      );
    }
  });
}
