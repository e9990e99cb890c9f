/**
 * The migrations of the guide "Change a machine", as they are written, through random rolling deployments.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Node } from "rookery";
import { type AnyStateMachine, assign, createMachine } from "xstate";
import { root } from "../architecture/source.ts";
import { saved, SavingNodes } from "../keyed/saved/nodes.ts";
import { scenario, seedOf } from "../support/sim_scenario.ts";
import { unchanged } from "../support/migrations.ts";

const guide = Deno.readTextFileSync(
  new URL("docs/guides/durable_machines.md", root),
);
const visit = { type: "visit" };
const keys = [..."abcd"];

/** The options with which the guide hosts a major version. */
function optionsOf(version: string): object {
  const call = new RegExp(`guest${version[0]}, (\\{[^]*?^\\})\\);`, "m");
  return new Function(`return ${guide.match(call)![1]}`)();
}

function guest(version: string): AnyStateMachine {
  const isFirst = version[0] === "1";
  const initial = isFirst ? "waiting" : "resting";
  const fields = isFirst ? { name: "Eve Moore" } : { names: ["Eve", "Moore"] };
  return createMachine({
    version,
    context: { ...fields, visits: 0 },
    initial,
    states: { [initial]: {} },
    on: {
      visit: {
        actions: assign({ visits: ({ context }) => context.visits + 1 }),
      },
    },
  });
}

const kinds = { durable: {}, saved, unsaved: { store: false } };

for (const [kind, options] of Object.entries(kinds)) {
  scenario(
    `the guide's migrations keep ${kind} actors whole through deployments and rollbacks`,
    async (seed) => {
      await using all = new SavingNodes();
      const nodes: Node[] = [];
      const random = [0, 1, 2].map((at) =>
        ["1", "1.1", "2", "2.1"][seedOf(`${seed} ${at}`) % 4]!
      );
      const versions = ["1.1", "2", ...random, "2.1", "1"];
      for (const version of versions) {
        const node = await all.withStore();
        node.host("room", guest(version), {
          ...options,
          ...optionsOf(version),
        });
        await all.until(() => node.health().isReady);
        nodes.push(node);
        for (const key of keys) {
          for (const via of [node, nodes[0]]) await all.ask(via, key, visit);
        }
        if (nodes.length > 1) await all.settle(nodes.shift()!.stop());
      }
      for (const key of keys) {
        assert.deepEqual(await all.contextOf(nodes[0], key), {
          name: "Eve Moore",
          visits: 2 * versions.length,
        });
      }
    },
  );
}

Deno.test("the guide's migrations refuse a later version, and a machine without one", async () => {
  for (const version of ["3", undefined]) {
    for (const own of ["1", "2"]) {
      await using all = new SavingNodes();
      const other = await all.saving(
        createMachine({ ...guest(own).config, version }),
        version ? { migrate: unchanged } : {},
      );
      await all.ask(other, "a", visit);
      await all.settle(other.stop());
      const node = await all.saving(guest(own), optionsOf(own));
      await assert.rejects(all.ask(node, "a", visit), /Unknown version/);
    }
  }
});
