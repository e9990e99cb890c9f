// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { assign, createMachine } from "xstate";
import { saved, SavingNodes } from "./nodes.ts";

const first = () => ({
  n: NaN,
  none: null,
  deep: { list: [{ n: 0 }] },
  map: new Map([["a", { n: 0 }]]),
  set: new Set(),
  date: new Date(0),
});

const changes: readonly ((context: any) => unknown)[] = [
  ({ deep }) => deep.list.push(1),
  ({ deep }) => deep.list[0].n++,
  ({ deep }) => delete deep.list,
  ({ map }) => map.get("a").n++,
  ({ set }) => set.add(1),
  ({ date }) => date.setTime(1),
];

async function warningsOf(
  context: any,
  actions: any,
  options: object = saved,
): Promise<string> {
  await using all = new SavingNodes();
  const node = await all.withStore({ distribution: undefined });
  const machine = createMachine({ context, on: { edit: { actions } } });
  node.host("room", machine, options);
  for (let n = 1; n <= 4; n++) await all.ask(node, "1", { type: "edit", n });
  return all.seen("state_warning").map(({ message }) => message).join("\n");
}

Deno.test("a change in place causes one warning if subscribers miss it", async () => {
  for (const [at, change] of changes.entries()) {
    const options = at % 2 ? saved : { store: false };
    const edit = ({ context, event }: any) => {
      if (event.n === 2 ** (at % 3)) change(context);
      return {};
    };
    assert.match(await warningsOf(first, edit, options), /^.*subscribers.*$/);
    assert.equal(await warningsOf(first(), assign(edit), options), "");
    assert.equal(await warningsOf(first, assign(edit), options), "");
  }
});

Deno.test("a machine that changes nothing in place gets no warning, and its callers get their snapshots", async () => {
  assert.equal(await warningsOf(first(), () => {}), "");
  const keep = assign({ last: ({ event }: any) => event });
  assert.equal(await warningsOf(first(), keep), "");
  const peer = { sent: 0, send: () => peer.sent++ };
  assert.doesNotMatch(
    await warningsOf({ peer }, peer.send, { store: false }),
    /in place/,
  );
});

Deno.test("a saved key keeps what an async action changes in place after an await", async () => {
  await using all = new SavingNodes();
  const actions = async ({ context }: any) => {
    await new Promise<void>((end) => all.sim.clock.setTimeout(end, 2_500));
    context.n = 1;
  };
  const node = await all.saving(
    createMachine({ context: () => ({ n: 0 }), on: { edit: { actions } } }),
  );
  await all.ask(node, "1", { type: "edit" });
  await all.pass(3_600);
  assert.deepEqual(await all.storedOf("1"), { n: 1 });
});
