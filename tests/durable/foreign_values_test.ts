import assert from "node:assert/strict";
import { assign, createActor, createMachine, fromPromise } from "xstate";
import { Replicas } from "./replicas.ts";

class Database {
  read = () => Promise.resolve(1);
}

for (const service of [new Database(), { ...new Database() }]) {
  Deno.test(`the refusal of a service (${service.constructor.name}) says what works`, async () => {
    await using all = new Replicas();
    const node = await all.start();
    const actors = { load: fromPromise(() => new Promise(() => {})) };
    const invoke = { src: "load", input: { service } };
    node.host("work", createMachine({ invoke }, { actors }));
    node.host("context", createMachine({ context: { service } }));
    node.host("input", createMachine({}));
    for (const type of ["work", "context", "input"]) {
      const input = type === "input" ? { service } : undefined;
      await assert.rejects(
        all.sim.settle(node.actor(type, "1").create(input)),
        /service.*closure or machine\.provide/,
      );
    }
  });
}

Deno.test("a child in a context reaches callers with its id, as in XState's own JSON", async () => {
  await using all = new Replicas();
  const depot = createMachine(
    {
      context: { vans: [] as unknown[] },
      on: {
        hire: {
          actions: assign({
            vans: ({ spawn }) => [spawn("van", { id: "v7" })],
          }),
        },
      },
    },
    { actors: { van: createMachine({}) } },
  );
  const plain = createActor(depot).start(), hire = { type: "hire" };
  plain.send(hire);
  const node = await all.start();
  node.host("depot", depot);
  const spawned = node.spawn("yard", depot), hosted = node.actor("depot", "1");
  for (const answer of [spawned.ask(hire), hosted.ask(hire)]) {
    assert.deepEqual(
      (await all.sim.settle(answer)).context,
      JSON.parse(JSON.stringify(plain.getSnapshot().context)),
    );
  }
});
