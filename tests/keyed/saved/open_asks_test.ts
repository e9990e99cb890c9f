/**
 * A saved key is saved on time while its work has a copy of an asked event, and the save promises no answer.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { postpone } from "rookery";
import { assign, createMachine, fromPromise } from "xstate";
import { add, SavingNodes } from "./nodes.ts";

const WORK_MS = 5_000;
const count: any = assign({ n: ({ context }: any) => context.n + 1 });
const mail = { type: "mail" };

/** Its work gets a copy of the event, and passes that to `finish` at its end. */
function mailer(
  all: SavingNodes,
  finish: (input: any) => void = () => {},
  input = ({ event }: any) => ({ ...event }),
) {
  const send = fromPromise(async ({ input }) => {
    await new Promise<void>((end) => all.sim.clock.setTimeout(end, WORK_MS));
    finish(input);
  });
  return createMachine({
    context: { n: 0 },
    initial: "idle",
    on: { add: { actions: count } },
    states: {
      idle: { on: { mail: { target: "sending", actions: count } } },
      sending: { invoke: { src: send, input, onDone: "idle" } },
    },
  });
}

for (const options of [{}, { id: "mail 1" }]) {
  const ask = `an ask ${"id" in options ? "with" : "without"} an id`;
  const patient = { ...options, timeoutMs: 2 * WORK_MS };

  Deno.test(`a key is saved while its work has a copy of ${ask}, which gets the snapshot of its step`, async () => {
    await using all = new SavingNodes();
    const node = await all.saving(mailer(all));
    const answer = node.actor("room", "1").ask(mail, patient);
    await all.pass(1_500);
    assert.equal((await all.storedOf("1")).n, 1);
    await all.ask(node, "1", add);
    await all.pass(1_500);
    assert.equal((await all.storedOf("1")).n, 2);
    assert.equal((await all.settle<any>(answer)).value, "sending");
  });

  Deno.test(`work can answer ${ask} through its copy after a save`, async () => {
    await using all = new SavingNodes();
    const node = await all.saving(
      mailer(
        all,
        ({ reply }) => reply("sent"),
        ({ event }) => ({ ...event, reply: event.reply }),
      ),
    );
    assert.equal(await all.ask(node, "1", mail, patient), "sent");
  });
}

Deno.test("a key is saved while it owes the reply to an ask with an id that it had postponed", async () => {
  await using all = new SavingNodes();
  const keep = assign(({ event }: any) => ({ caller: event.reply }));
  const answer = ({ context }: any) => context.caller(context.n);
  const node = await all.saving(createMachine({
    context: { n: 0 },
    initial: "idle",
    states: {
      idle: { on: { job: { target: "busy", actions: [count, keep] } } },
      busy: {
        on: { job: postpone },
        after: { 3_000: { target: "idle", actions: answer } },
      },
    },
  } as any));
  const answers = ["a", "b", "c"].map((id) =>
    node.actor("room", "1").ask({ type: "job" }, { id, timeoutMs: 20_000 })
  );
  await all.pass(5_000);
  assert.equal((await all.storedOf("1")).n, 2);
  assert.deepEqual(await all.settle(Promise.all(answers)), [1, 2, 3]);
});
