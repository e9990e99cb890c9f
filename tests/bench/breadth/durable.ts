/**
 * A durable `ask` that edits one record, beside plain XState that stores its snapshot as JSON with one upsert. The argument is
 * `sqlite` or `postgres`.
 *
 * @module
 */
import process from "node:process";
import { DatabaseSync } from "node:sqlite";
import pg from "pg";
import { fromHandlers, reply, startNode } from "rookery";
import {
  type AnyStateMachine,
  assign,
  createActor,
  createMachine,
} from "xstate";
import { PostgresServer } from "../../support/postgres.ts";
import { paired, records, report, type Side } from "./paired.ts";

interface Database {
  readonly title: string;
  /** The path or the URL for the node. */
  readonly store: string;
  save(id: string, state: string): unknown;
  /** By the process for SQLite, and to the WAL for PostgreSQL. */
  bytesWritten(): Promise<number>;
}

interface Context {
  n: number;
  rows: object[];
}

const table = "CREATE TABLE plain (id text PRIMARY KEY, state text)";
const upsert = (values: string): string =>
  `INSERT INTO plain VALUES (${values}) ON CONFLICT (id) DO UPDATE SET state = excluded.state`;

async function sqlite(stack: AsyncDisposableStack): Promise<Database> {
  const folder = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const file = new DatabaseSync(`${folder}/plain.db`);
  file.exec(`PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; ${table}`);
  const statement = file.prepare(upsert("?, ?"));
  return {
    title: "SQLite",
    store: `${folder}/rookery.db`,
    save: (id, state) => statement.run(id, state),
    bytesWritten: async () =>
      Number(/wchar: (\d+)/.exec(await Deno.readTextFile("/proc/self/io"))![1]),
  };
}

async function postgres(stack: AsyncDisposableStack): Promise<Database> {
  const store = await stack.use(await PostgresServer.start()).newSchema();
  const client = new pg.Client(store);
  await client.connect();
  stack.defer(() => client.end());
  await client.query(table);
  return {
    title: "PostgreSQL",
    store,
    save: (...values) =>
      client.query({ name: "save", text: upsert("$1, $2"), values }),
    bytesWritten: async () =>
      Number(
        (await client.query("SELECT pg_current_wal_insert_lsn() - '0/0' AS n"))
          .rows[0].n,
      ),
  };
}

function edited({ n, rows }: Context): Context {
  return {
    n: n + 1,
    rows: rows.with(n * 37 % rows.length, { ...rows[0], price: n }),
  };
}

function editor(context: () => Context, ...more: unknown[]): AnyStateMachine {
  const edit = assign(
    ((step: { context: Context }) => edited(step.context)) as never,
  );
  return createMachine(
    { context, on: { edit: { actions: [edit, ...more] } } } as never,
  );
}

{
  await using stack = new AsyncDisposableStack();
  const database = await (Deno.args[0] === "postgres" ? postgres : sqlite)(
    stack,
  );
  await using node = await startNode({
    topologies: {},
    durable: { store: database.store },
  });
  for (
    const [size, bytes, count] of [
      ["100 B", 100, 120],
      ["100 kB", 1e5, 30],
    ] as const
  ) {
    const context = (): Context => ({ n: 0, rows: records(bytes) });
    const plain = createActor(editor(context)).start();
    const machine = editor(
      context,
      reply(((step: { context: Context }) => step.context.n) as never),
    );
    const handlers = fromHandlers({
      context,
      handlers: {
        edit: ({ context }) => Object.assign(context, edited(context)).n,
      },
    });
    const asking = (
      name: string,
      logic: AnyStateMachine,
      freeze = false,
    ): Side => {
      node.host(name + bytes, logic, { freeze });
      return () => node.actor(name + bytes, "1").ask({ type: "edit" });
    };
    const sides: Record<string, Side> = {
      upsert: () => {
        plain.send({ type: "edit" });
        return database.save(
          size,
          JSON.stringify(plain.getPersistedSnapshot()),
        );
      },
      ask: asking("machine", machine),
      "with freeze": asking("frozen", machine, true),
      fromHandlers: asking("handlers", handlers),
    };
    const title = `${database.title}, ${size}`;
    await paired(title, count, sides);
    for (const [name, side] of Object.entries(sides)) {
      const before = await database.bytesWritten();
      for (let n = 0; n < count; n++) await side();
      const written = await database.bytesWritten() - before;
      report(`${title}: ${name}, written`, written / count, "B");
    }
  }
}
process.exit();
