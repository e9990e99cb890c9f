// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { postpone } from "rookery";
import * as v from "valibot";
import { createMachine, raise } from "xstate";
import {
  checkStored,
  typesIn,
} from "../../src/durable/operate/stored_check.ts";
import { alone } from "../handlers/cases.ts";
import { Cluster, name } from "../postpone/cluster.ts";

const typeOf = (machine: unknown, options?: object) =>
  typesIn({ host: (node: any) => node.host(name, machine, options) }).get(
    name,
  )!;

/** Stores an actor. The result checks it against another machine, and returns one section of the report. */
async function stored(machine: unknown) {
  await using cluster = new Cluster("durable");
  const { actor } = await alone(cluster, machine);
  await cluster.settle(actor.ask({ type: "begin" }));
  await cluster.advance(2_000);
  return async (section: string, next: unknown, options?: object) => {
    const report: any = await checkStored(
      cluster.store,
      name,
      typeOf(next, options),
    );
    assert.equal(report.misfits, 0);
    return report[section]?.map(({ reason }: any) => reason);
  };
}

const parentOf = (context: any, child: any = {}, on: any = {}) =>
  createMachine(
    {
      version: "1",
      context,
      invoke: { id: "child", src: "child" },
      on: { begin: { actions() {} }, ...on },
    },
    { actors: { child: createMachine(child) } },
  );

Deno.test("the check lists the fields that new actors have and stored ones lack", async () => {
  const check = await stored(parentOf(() => ({ sha: "a", plan: {} })));
  const renamed = parentOf(({ input }: any) => ({
    commit: input.sha,
    plan: { fee: 1 },
    note: undefined,
    ...input.isTrial && { days: 14 },
  }), { context: () => ({ count: 0 }) });
  assert.deepEqual(await check("lacking", renamed), [
    "It lacks context.commit",
    "It lacks context.plan.fee",
    'Its child "child" lacks context.count',
  ]);
  assert.deepEqual(
    await check("lacking", parentOf({ added: 1, plan: { fee: 1 } })),
    ["It lacks context.plan.fee"],
  );
  const context = v.object({ commit: v.optional(v.string()) });
  const optional = parentOf(() => ({ commit: "" }));
  assert.equal(await check("lacking", optional, { context }), undefined);
  const needsInput = parentOf(() => assert.fail("needs a real input"));
  assert.equal(await check("lacking", needsInput), undefined);
});

Deno.test("the check lists delayed and postponed events that no state handles, also without a new version", async () => {
  const child = { entry: raise({ type: "due" }, { delay: 60_000 }) };
  const check = await stored(parentOf({}, child, {
    begin: { actions: raise({ type: "remind" }, { delay: 100 }) },
    remind: postpone,
  }));
  assert.deepEqual((await check("doubts", parentOf({}))).sort(), [
    'No transition handles the delayed event "due". Rename or remove its timer in `migrate`',
    'No transition handles the postponed event "remind". Handle its old name too',
  ]);
  const dropping = parentOf({}, { on: { due: {} } }, { remind: {} });
  assert.deepEqual(await check("doubts", dropping), []);
});

Deno.test("the check refuses the versions and migrations that host refuses", () => {
  const machine = createMachine({ version: "2" });
  assert.throws(() => typeOf(machine), /migrate: is needed/);
  const migrate = (state: unknown) => state;
  assert.throws(
    () => typeOf(machine, { migrate }),
    /migrate: takes no version/,
  );
});
