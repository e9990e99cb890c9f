/** Copies between real databases, and what they report about many actors. */
import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import { startNode } from "rookery";
import { type Append, refTo } from "rookery/durable";
import { simulation } from "rookery/sim";
import {
  assign,
  createMachine,
  fromPromise,
  raise,
  sendTo,
  setup,
} from "xstate";
import { storedTop } from "../../src/durable/operate/top.ts";
import { copiedColumns } from "../../src/durable/store/copy/tables.ts";
import { VirtualClock } from "../../src/sim/clock.ts";
import { ran } from "../cli/client_world.ts";
import { released } from "../compat/checkout.ts";
import { storeAt } from "../compat/databases.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer, sql, withPort } from "../support/postgres.ts";
import { seedsOf } from "../support/sim_scenario.ts";
import { copied } from "./copying.ts";

const ignore = needs("postgres");
const patient = { timeoutMs: 60_000 };
let server: PostgresServer, folder: string;

Deno.test.beforeAll(async () => {
  folder = await Deno.makeTempDir();
  if (!ignore) server = await PostgresServer.start();
});
Deno.test.afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
  await Deno.remove(folder, { recursive: true });
});

const newFile = () => `${folder}/${crypto.randomUUID()}.db`;
const newSchema = () => server.newSchema();

async function rowsOf(place: string, text: string): Promise<unknown[][]> {
  if (place.startsWith("postgres:")) return await sql(place, text);
  using database = new DatabaseSync(place);
  return database.prepare(text).all().map(Object.values);
}

/** Creates or migrates the tables, and adds actors. */
async function filled(place: string, ...actors: Partial<Append>[]) {
  await using store = storeAt(place);
  await store.open();
  await store.append(actors.map((actor, at) => ({
    id: `order/${at}`,
    seq: 0,
    state: "{}",
    status: "active",
    value: "open",
    dueAtMs: null,
    writer: "test",
    commit: undefined,
    steps: [],
    ...actor,
  })));
  return place;
}

const start = (store: string) =>
  startNode({
    topologies: {},
    drain_ms: 0,
    durable: { store, lease_ms: 60_000 },
  });

const command = (from: string, to: string, ...more: string[]) =>
  ran(
    ["durable", "copy", "--from", from, "--to", to, ...more],
    () => assert.fail("unexpected request"),
  );

/** Tables that describe the database itself, or that only running nodes need. */
const local = /^durable_(schema|addition|mark|relay|change)\b/;

/** What the target computes from the copied columns. */
const derived =
  /^durable_(timed_term\.|(actor|inbox|term)\.type$|actor\.(checked|finished|long_value)$|inbox\.xact$)/;

async function dumpOf(file: string) {
  const objects = await rowsOf(file, "SELECT type, name FROM sqlite_master");
  const dump: Record<string, string[]> = {};
  for (const [type, name] of objects as [string, string][]) {
    const isData = type === "table" && !local.test(name);
    // Only releases up to 0.13.0 have written `checked`.
    const columns = await rowsOf(
      file,
      `SELECT name FROM pragma_table_xinfo('${name}') WHERE name <> 'checked'`,
    );
    const rows = isData
      ? await rowsOf(file, `SELECT ${columns} FROM ${name}`)
      : [];
    dump[name] = rows.map((row) => JSON.stringify(row)).sort();
  }
  return dump;
}

Deno.test(
  "every table and column of both databases is copied",
  { ignore },
  async () => {
    const listed = Object.entries(copiedColumns).flatMap(([table, names]) =>
      names.split(" ").map((name) => `${table}.${name}`)
    );
    for (
      const [place, text] of [
        [
          newFile(),
          "SELECT t.name || '.' || c.name FROM sqlite_master t, pragma_table_info(t.name) c WHERE t.type = 'table'",
        ],
        [
          await newSchema(),
          "SELECT table_name || '.' || column_name FROM information_schema.columns WHERE table_schema = current_schema()",
        ],
      ] as const
    ) {
      const found = (await rowsOf(await filled(place), text)).map(String)
        .filter((name) => !local.test(name) && !derived.test(name));
      assert.deepEqual(found.sort(), listed.sort());
    }
  },
);

Deno.test(
  "a round trip keeps every row, index and trigger, and changes no byte of the source",
  { ignore },
  async () => {
    const latest = [
      ".",
      "work",
      "flows",
      "streams",
      "saved",
      "wakes",
      "refused",
    ].map((
      name,
    ) => `${name}/${released}`);
    for (const name of ["64a7c458", "work/1d90da6a", ...latest]) {
      const bytes = await Deno.readFile(
        new URL(`../compat/stored/${name}.sqlite`, import.meta.url),
      );
      const file = newFile();
      await Deno.writeFile(file, bytes);
      const back = await copied(
        await copied(file, await newSchema()),
        newFile(),
      );
      assert.deepEqual(await Deno.readFile(file), bytes);
      await filled(file);
      assert.deepEqual(await dumpOf(back), await dumpOf(file), name);
    }
  },
);

Deno.test(
  "states of any size, odd keys and long state values survive, through a pooler and between schemas",
  { ignore: ignore || needs("pgbouncer") },
  async () => {
    const value = Array.from({ length: 200 }, () => crypto.randomUUID()).join();
    const sizes = [
      7_999,
      8_000,
      200_000,
      200_001,
      3e6,
      ...Array(1_100).fill(9),
    ];
    const file = await filled(
      newFile(),
      { value },
      { id: `order/'";\\ ?$1 🐦\n` },
      ...sizes.map((size) => ({ state: "x".repeat(size) })),
    );
    await rowsOf(
      file,
      `INSERT INTO durable_term VALUES ('order/0', 'n', '1', 'active', '${value}', 'order')`,
    );
    await using pooler = await server.pooler();
    const url = withPort(await server.newDatabase(), pooler.port);
    const back = newFile(), odd = 'My "own"';
    const first = await command(file, url, "--schema", odd, "--json");
    assert.match(first.err, /durable_actor: 1107 of 1107 rows/);
    assert.equal(JSON.parse(first.out.join("")).rows.durable_actor, 1_107);
    await command(url, url, "--schema", odd, "--to-schema", "public");
    await using store = storeAt(url);
    await store.open();
    const listed = await store.list({
      type: "order",
      values: [value],
      terms: { n: "1" },
      limit: 9,
    });
    assert.deepEqual(listed.map((actor) => actor.value), [value]);
    assert.equal((await command(url, back)).code, 0);
    assert.deepEqual(await dumpOf(back), await dumpOf(file));
  },
);

Deno.test(
  "no creation in a transaction is lost, before or after a round trip",
  { ignore },
  async () => {
    const create =
      "INSERT INTO durable_inbox (recipient, body) VALUES ('rookery.create:order/7', '!null') RETURNING number";
    const url = await filled(await newSchema());
    const before = Number(await sql(url, create));
    const carried = await copied(
      await copied(url, newFile()),
      await newSchema(),
    );
    const waiting =
      "SELECT body FROM durable_inbox WHERE recipient = 'rookery.create:order/7'";
    assert.deepEqual(await sql(carried, waiting), [["!null"]]);
    await sql(url, "DELETE FROM durable_inbox");
    const back = await copied(await copied(url, newFile()), await newSchema());
    // A deletion may have made all numbers up to that one void.
    assert(Number(await sql(back, create)) > before);
  },
);

Deno.test(
  "a target that drops rows fails the comparison",
  { ignore },
  async () => {
    const url = await filled(await newSchema());
    await sql(
      url,
      "CREATE RULE lose AS ON INSERT TO durable_actor DO INSTEAD NOTHING",
    );
    await assert.rejects(
      copied(await filled(newFile(), {}), url),
      /1 rows in the source, but 0/,
    );
  },
);

Deno.test(
  "a source whose policies hide rows is refused",
  { ignore },
  async () => {
    const url = await filled(await server.newDatabase(), {});
    await sql(
      url,
      `CREATE ROLE reader LOGIN IN ROLE pg_read_all_data;
      ALTER TABLE durable_actor ENABLE ROW LEVEL SECURITY`,
    );
    await assert.rejects(
      copied(url.replace("test@", "reader@"), newFile()),
      /row-level security/,
    );
    const file = await copied(url, newFile());
    assert.deepEqual(await rowsOf(file, "SELECT id FROM durable_actor"), [[
      "order/0",
    ]]);
  },
);

for (
  const [name, newSource, newTarget] of [
    ["SQLite", newFile, newSchema],
    ["PostgreSQL", newSchema, newFile],
  ] as const
) {
  Deno.test(
    `a copy from ${name} refuses running nodes, actors in the target, and unknown tables`,
    { ignore },
    async () => {
      const from = await filled(await newSource(), {}), to = await newTarget();
      const refuses = async (reason: RegExp) => {
        const { code, err } = await command(from, to);
        assert.match(err, reason);
        assert.equal(code, 1);
      };
      for (
        const [role, place] of Object.entries({ source: from, target: to })
      ) {
        await using node = await start(place);
        await refuses(new RegExp(`${node.name} is using the ${role}`));
      }
      await filled(to, { id: "cart/1" });
      await refuses(/already has actors/);
      assert.deepEqual(
        await rowsOf(await filled(to), "SELECT id FROM durable_actor"),
        [["cart/1"]],
      );
      await rowsOf(from, "INSERT INTO durable_addition VALUES ('later')");
      await refuses(/newer version/);
      await rowsOf(from, "DROP TABLE durable_schema");
      await refuses(/has no tables/);
      assert.equal((await command(newFile(), to)).code, 2);
    },
  );

  Deno.test(
    `no node opens an interrupted or outdated copy from ${name}, and another attempt completes it`,
    { ignore },
    async () => {
      const from = await filled(await newSource(), {}), to = await newTarget();
      const fail = () => Promise.reject(new Error("interrupted"));
      await assert.rejects(copied(from, to, { progress: fail }), /interrupted/);
      const write = async () => void await filled(from, { id: "order/late" });
      await assert.rejects(
        copied(from, to, { progress: write }),
        /has changed/,
      );
      await assert.rejects(start(to), /copy into this store has not finished/);
      await assert.rejects(copied(to, newFile()), /unfinished copy/);
      await using node = await start(await copied(from, to));
      node.host("order", createMachine({}));
      assert.equal(await node.count("order"), 2);
    },
  );

  Deno.test(
    `${name} finds overdue, large and busy actors`,
    { ignore },
    async () => {
      const place = await filled(
        await newSource(),
        ...Array(5_100).fill({}),
        { id: "order/0large", state: "x".repeat(500), dueAtMs: 10 },
        { id: "order/larger", state: "x".repeat(900), dueAtMs: 11 },
        { id: "order/busy" },
        { id: "orders/1", state: "x".repeat(999), dueAtMs: 10 },
      );
      await using store = storeAt(place);
      await store.open();
      for (const to of ["cart/1", "orders/2"]) {
        await store.addLetter({ to, body: "" });
      }
      assert.deepEqual(await store.findOverdue(10, ["orders"]), [
        "order/0large",
        "cart/1",
      ]);

      const clock = new VirtualClock(), sample = store.sampleActors.bind(store);
      store.sampleActors = async (type, after) => {
        const page = await sample(type, after);
        if (page.last !== undefined) {
          return page;
        }
        await rowsOf(
          place,
          "UPDATE durable_actor SET steps = steps + 50 WHERE id = 'order/busy'",
        );
        clock.advance(2_000);
        return page;
      };
      const { busiest, largest, problems } = await storedTop(
        store,
        "order",
        clock,
      );
      assert.deepEqual(busiest, [{ id: "order/busy", size: 2, rate: 25 }]);
      assert.deepEqual(largest.slice(0, 3).map(({ size }) => size), [
        900,
        500,
        2,
      ]);
      assert.deepEqual(problems, []);
    },
  );
}

/** Pays an account after a delay, and after work under a limit. */
const payment = setup({ actors: { bank: fromPromise(() => sleep(20)) } })
  .createMachine({
    context: { to: "", n: 0 },
    initial: "new",
    states: {
      new: {
        on: {
          pay: {
            actions: [
              assign(({ event: { to, n } }) => ({ to, n })),
              raise({ type: "due" }, { delay: ({ event }) => event.delayMs }),
            ],
          },
          due: "paying",
        },
      },
      paying: { invoke: { src: "bank", onDone: "paid" } },
      paid: {
        entry: sendTo(
          ({ context }) => refTo(context.to, "1"),
          ({ context }) => ({ type: "add", n: context.n }),
        ),
      },
    },
  });

const account = createMachine({
  context: { all: [] as number[] },
  on: {
    add: {
      actions: assign({
        all: ({ context, event }) => [...context.all, event.n],
      }),
    },
  },
});

for (const seed of seedsOf("copies", { count: 8 })) {
  Deno.test(
    `random work counts once although its store is copied again and again: ROOKERY_SEED=${seed}`,
    { ignore },
    async () => {
      const { random } = simulation({ seed }).host("10.0.0.1");
      const below = (limit: number) => Math.floor(random.next() * limit);
      const expected = { durable: [] as number[], saved: [] as number[] };
      const asked: [to: string, n: number][] = [];
      let store = newFile(), n = 0;
      const resume = async () => {
        const node = await startNode({
          topologies: {},
          durable: { store, lease_ms: 60_000 },
        });
        node.host("payment", payment, { work: { bank: { concurrency: 2 } } });
        node.host("durable", account);
        node.host("saved", account, { store: { everyMs: 50 } });
        for (const [to, n] of asked) {
          await node.actor(to, "1").ask(
            { type: "add", n },
            { id: `${n}`, ...patient },
          );
        }
        return node;
      };
      let unfinished = 0;
      for (const next of [newSchema, newFile, newSchema]) {
        await using node = await resume();
        for (let left = 15 + below(15); left > 0; left--) {
          const to = below(2) ? "durable" : "saved", way = below(3);
          expected[to].push(++n);
          const event = { type: "pay", to, n, delayMs: below(1_000) };
          const payer = node.actor("payment", `${n}`);
          if (way === 0) await payer.ask(event, patient);
          else if (way === 1) await payer.enqueue(event);
          else {
            await node.actor(to, "1").ask(
              { type: "add", n },
              { id: `${n}`, ...patient },
            );
            asked.push([to, n]);
          }
        }
        await sleep(below(100));
        await node.stop();
        const paid = await rowsOf(
          store,
          "SELECT id FROM durable_actor WHERE value = 'paid'",
        );
        unfinished += n - asked.length - paid.length;
        store = await copied(store, await next());
      }
      assert(unfinished > 0);
      await using node = await resume();
      for (const [to, numbers] of Object.entries(expected)) {
        const { context } = await node.actor(to, "1").waitFor(
          ({ context }) => context.all.length >= numbers.length,
          patient,
        );
        assert.deepEqual(context.all.toSorted(), numbers.toSorted());
      }
      assert.equal(
        await node.count("payment", { state: "paid" }),
        n - asked.length,
      );
    },
  );
}
