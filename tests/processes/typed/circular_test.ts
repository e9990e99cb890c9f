/** The type check of this file shows that the guide's annotations break a circle of types. */
import assert from "node:assert/strict";
import { nodeOf, type Reply } from "rookery";
import { type AnyActorRef, fromPromise, sendTo, setup } from "xstate";
import { pair } from "../../support/typed_pair.ts";

interface Actors {
  station: typeof station;
  printer: typeof printer;
}

const station = setup({
  types: { context: {} as { line: number }, events: {} as { type: "printed" } },
  actors: {
    print: fromPromise<string>(({ self }): Promise<string> =>
      nodeOf<Actors>(self).actor("printer").ask({ type: "print" })
    ),
  },
}).createMachine({ context: { line: 7 }, invoke: { src: "print" } });

const printer = setup({
  types: { events: {} as { type: "print"; reply: Reply<string> } },
  actions: {
    notify: sendTo(
      ({ self }): AnyActorRef => nodeOf<Actors>(self).actor("station").ref,
      { type: "printed" },
    ),
  },
}).createMachine({ on: { print: { actions: "notify" } } });

Deno.test("machines that call each other keep the types of their snapshots", async () => {
  await using nodes = await pair<Actors>();
  nodes.a.spawn("printer", printer);
  nodes.a.spawn("station", station);
  const { context } = await nodes.settle(nodes.b.actor("station").snapshot());
  assert.equal(context.line satisfies number, 7);
  // @ts-expect-error The context isn't `any`.
  assert.equal(context.lane, undefined);
});
