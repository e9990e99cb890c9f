import assert from "node:assert/strict";
import pg from "pg";
import { type NodeEvent, startNode } from "rookery";
import { type AnyEventObject, assign, createMachine } from "xstate";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { patienceMs } from "../support/node_process.ts";
import { PostgresServer, sql } from "../support/postgres.ts";
import { counter, Fleet, keysUpTo } from "./fleet.ts";

/** No limit of time may decide these tests on a busy machine. */
const patient = { timeoutMs: patienceMs };

const signup = createMachine({
  context: ({ input }: AnyEventObject) => ({
    name: input.name.trim(),
    notes: 0,
  }),
  on: {
    note: { actions: assign(({ context }) => ({ notes: context.notes + 1 })) },
  },
} as never);

Deno.test({
  name: "PostgreSQL: create joins a transaction",
  ignore: needs("postgres"),
  async fn(t) {
    await using server = await PostgresServer.start();
    const store = await server.newDatabase();
    const dropped: NodeEvent[] = [];
    await using node = await startNode({
      topologies: {},
      warnings: false,
      durable: {
        store: `${store}?query_timeout=${patienceMs}&connect_timeout=${
          patienceMs / 1_000
        }`,
        lease_ms: patienceMs,
      },
    });
    node.events.subscribe((event) =>
      event.type === "message_dropped" && dropped.push(event)
    );
    node.host("strict", signup, { requireCreate: true });
    node.host("open", signup, { input: () => ({ name: "by key" }) });
    const transaction = new pg.Client(store);
    await transaction.connect();
    await using _ = { [Symbol.asyncDispose]: () => transaction.end() };
    const within = async (end: string, work: () => Promise<unknown>) => {
      await transaction.query("BEGIN");
      await work();
      await transaction.query(end);
    };
    const create = (type: string, key: string, name: unknown = "Ada") =>
      node.actor(type, key).create({ name }, { transaction, ...patient });
    const note = { type: "note" };

    await t.step("nothing outlasts a rollback", async () => {
      await within(
        "ROLLBACK",
        async () => assert.equal(await create("strict", "gone"), undefined),
      );
      await assert.rejects(node.actor("strict", "gone").snapshot(patient), {
        code: "noproc",
      });
    });

    await t.step(
      "every kind of call finds the actor right after the commit",
      async () => {
        const calls = {
          snapshot: (key: string) =>
            node.actor("strict", key).snapshot(patient),
          ask: (key: string) => node.actor("strict", key).ask(note, patient),
          create: async (key: string) => {
            const { existed, snapshot } = await node.actor("strict", key)
              .create({ name: "late" }, patient);
            return existed && snapshot;
          },
          waitFor: (key: string) =>
            node.actor("strict", key).waitFor(() => true),
        };
        for (const [key, call] of Object.entries(calls)) {
          await within("COMMIT", () => create("strict", key));
          assert.equal((await call(key)).context.name, "Ada", key);
        }
        await within("COMMIT", () => create("strict", "waiting"));
        assert.equal(
          (await node.actor("strict", "waiting").waiting(patient)).for,
          "event",
        );
      },
    );

    await t.step(
      "also if new actors are written without a read, alone and in groups",
      async () => {
        for (const keys of [["alone"], keysUpTo(30)]) {
          for (const key of keysUpTo(20)) {
            await node.actor("open", `${keys.length}.${key}`).ask(
              note,
              patient,
            );
          }
          await within("COMMIT", async () => {
            for (const key of keys) await create("open", key);
          });
          const all = await Promise.all(
            keys.map((key) => node.actor("open", key).ask(note, patient)),
          );
          for (const { context } of all) {
            assert.deepEqual(context, { name: "Ada", notes: 1 });
          }
        }
      },
    );

    await t.step(
      "the actor starts without a call, before the events of its transaction",
      async () => {
        await within("COMMIT", async () => {
          await create("strict", "quiet");
          await create("strict", "quiet", "second");
          await node.actor("strict", "quiet").enqueue(note, { transaction });
        });
        await eventually(async () => {
          const [row] = await sql(
            store,
            "SELECT state FROM durable_actor WHERE id = 'strict/quiet'",
          );
          assert.match(String(row), /"name":"Ada","notes":1/);
        });
      },
    );

    await t.step(
      "an actor that exists stays as it is, and a deletion after the commit holds",
      async () => {
        const actor = node.actor("strict", "quiet");
        await within("COMMIT", () => create("strict", "quiet", "other"));
        await actor.delete(patient);
        await assert.rejects(actor.snapshot(patient), { code: "noproc" });
        await within("COMMIT", () => create("strict", "quiet", "again"));
        assert.equal((await actor.snapshot(patient)).context.name, "again");
      },
    );

    await t.step(
      "an input with which the machine throws is reported, and leaves no row waiting",
      async () => {
        await within("COMMIT", () => create("strict", "bad", null));
        await eventually(() =>
          Promise.resolve(assert.equal(dropped.length, 1))
        );
        assert.match(JSON.stringify(dropped), /strict\/bad.*trim/);
        assert.deepEqual(await sql(store, "SELECT * FROM durable_inbox"), []);
      },
    );

    await t.step("a client outside a transaction is refused", async () => {
      await assert.rejects(create("strict", "outside"), /outside of one/);
    });
  },
});

Deno.test("every call refuses a transaction that it can't join", async () => {
  const fleet = new Fleet();
  const { node } = await fleet.start();
  const transaction = { query: () => assert.fail("it must not be used") };
  const durable = node.actor("counter", "1"), add = { type: "add" };
  node.spawn("plain", counter, { groups: ["all"] });
  const calls: [object, string, ...unknown[]][] = [
    ...[durable, node.actor("plain"), node.group("all")].flatMap((handle) =>
      ["send", "ask"].map((
        method,
      ): [object, string, unknown] => [handle, method, add])
    ),
    ...["snapshot", "result", "retry", "delete", "waiting", "schedules"].map((
      method,
    ): [object, string] => [durable, method]),
    [durable, "schedule", "daily", { cron: "0 0 * * *" }, add],
    [durable, "unschedule", "daily"],
    [durable, "create", undefined],
    [node.group("all"), "broadcast", add],
  ];
  for (const [handle, method, ...given] of calls) {
    for (const options of [{ transaction }, transaction]) {
      await assert.rejects(
        async () =>
          await Reflect.get(handle, method).call(handle, ...given, options),
        { name: "TypeError", message: /transaction/ },
        method,
      );
    }
  }
  assert.equal(await node.count("counter"), 0);
});
