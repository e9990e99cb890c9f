/**
 * A store on PostgreSQL goes from the option `freeze` to the last release without it, and back.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import * as today from "rookery";
import { assign, createActor, createMachine, forwardTo } from "xstate";
import { Edits } from "../freeze/edits.ts";
import { patienceMs } from "../support/netns_process.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { needsRelease } from "./checkout.ts";
import { withRelease } from "./released_code.ts";

/** Version 0.11.0. */
const withoutFreeze = "88846910";

function initialData(): object {
  const edits = new Edits("stored", "freezable");
  const rows = Array.from({ length: 1_000 }, (_, id) => ({
    id,
    at: new Date(id),
    more: edits.value(4),
  }));
  const entries = rows.slice(0, 200).map((row) => [`r${row.id}`, row] as const);
  return {
    rows,
    map: new Map(entries),
    record: Object.fromEntries(entries),
    set: new Set(rows.map(({ id }) => `tag ${id}`)),
  };
}

const edit: any = assign(({ context, event }: any) => {
  const edits = new Edits(event.n, "freezable");
  const fields = Object.entries(context.data);
  return {
    data: Object.fromEntries(
      fields.map(([key, part]) => [key, edits.next(part)]),
    ),
  };
});

const child = createMachine({
  context: () => ({ data: initialData() }),
  on: { edit: { actions: edit } },
});

const readChild: any = assign(({ self }: any) => ({
  ofChild: self.getSnapshot().children.child.getSnapshot().context.data,
}));

const board = createMachine({
  context: () => ({ data: initialData() }),
  invoke: { id: "child", src: "child" },
  on: {
    edit: { actions: [edit, forwardTo("child")] },
    read: { actions: readChild },
  },
}, { actors: { child } });

const types = { durable: {}, saved: { store: { everyMs: 1 } } };
const patient = { timeoutMs: patienceMs };

Deno.test({
  name: "frozen actors go to a release without the option and back, whole",
  ignore: needs("postgres") || needsRelease(withoutFreeze),
}, () =>
  withRelease(withoutFreeze, async (release) => {
    await using server = await PostgresServer.start();
    const store = await server.newDatabase();
    const durable = { store, state_bytes_max: 2 ** 22, lease_ms: patienceMs };
    const expected = createActor(board).start();
    let n = 0;
    for (const code of [today, release, today, release]) {
      const settings = { topologies: {}, warnings: false, durable };
      await using node: any = await code.startNode(settings);
      const freeze = code === today;
      const actors = Object.entries(types).map(([type, options]) => {
        node.host(type, board, { ...options, ...freeze && { freeze } });
        return node.actor(type, "1");
      });
      expected.send({ type: "read" });
      for (const actor of actors) {
        // The other version has handled this request, so it must not count again.
        if (n > 0) {
          await actor.ask({ type: "edit", n }, { ...patient, id: `${n}` });
        }
        const { context } = await actor.ask({ type: "read" }, patient);
        assert.deepEqual(context, expected.getSnapshot().context);
        assert.equal(Object.isFrozen(Object(context).data.rows), freeze);
      }
      for (let count = 0; count < 5; count++) {
        const event = { type: "edit", n: ++n };
        expected.send(event);
        for (const actor of actors) {
          await actor.ask(event, { ...patient, id: `${n}` });
        }
      }
    }
  }));
