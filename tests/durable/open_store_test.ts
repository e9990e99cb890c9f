import assert from "node:assert/strict";
import { startNode } from "rookery";
import { MemoryStore } from "../../src/durable/store/memory/memory_store.ts";
import { openStore, placeOf } from "../../src/durable/store/open_store.ts";
import { PostgresStore } from "../../src/durable/store/postgres/postgres_store.ts";
import { SqliteStore } from "../../src/durable/store/sqlite/sqlite_store.ts";
import { resolveSettings } from "../../src/protocol/settings/node.ts";
import { ran } from "../cli/client_world.ts";
import { freePort } from "../support/free_port.ts";
import { isWindows } from "../support/system.ts";

Deno.test("a path opens a SQLite file", async () => {
  const file = await Deno.makeTempFile();
  await using store = await openStore(file);
  assert(store instanceof SqliteStore);
  await store[Symbol.asyncDispose]();
  await Deno.remove(file);
});

Deno.test("a URL opens PostgreSQL, and an error doesn't show its password", async () => {
  const url = `postgresql://me:secret@127.0.0.1:${freePort()}/orders`;
  await assert.rejects(openStore(url), (error: Error) => {
    assert.match(error.message, /Cannot use PostgreSQL: .*ECONNREFUSED/);
    assert(!Deno.inspect(error).includes("secret"));
    return true;
  });
});

Deno.test("a store of your own is used as it is", async () => {
  const store = new MemoryStore();
  assert.equal(await openStore(store), store);
});

Deno.test("spaces, quotes, letter case and sqlite: are understood", () => {
  const files = {
    "orders.db": [
      " orders.db\r\n",
      '"orders.db"',
      "' orders.db'",
      "\uFEFForders.db",
      "“orders.db”",
      "sqlite:orders.db",
      "SQLite://orders.db",
      "file:orders.db",
    ],
    "/none/Orders.db": [
      "sqlite:///none/Orders.db",
      "sqlite3:/none/Orders.db",
      "file:///none/Orders.db",
    ],
    "./orders.db": ["sqlite:///./orders.db"],
    ":memory:": [":memory:", "sqlite::memory:", "sqlite:///:memory:"],
  };
  for (const [file, spellings] of Object.entries(files)) {
    for (const text of spellings) {
      assert.deepEqual(placeOf(text), { file }, text);
    }
  }
  for (
    const file of [
      "orders",
      "postgres.db",
      "my orders.db",
      "C:\\a@b\\o.db",
      "a@host.db",
      "data/year=1/o.db",
      "./undefined",
      "at-12:30:00.db",
      "file:o.db?mode=rwc",
    ]
  ) {
    assert.deepEqual(placeOf(file), { file });
  }
  for (
    const text of [
      " postgres://u:p@db/x\n",
      "'POSTGRESQL://u:p@db/x'",
      "postgres://u@/x?host=db",
    ]
  ) {
    const place = placeOf(text);
    assert.equal("url" in place && place.url.address, "db:5432");
  }
});

Deno.test("a mistake doesn't become the name of a new file", () => {
  const mistakes = [
    ...[
      " ",
      '""',
      "undefined",
      '"undefined"',
      "NULL",
      "[object Object]",
      "sqlite:",
      "sqlite:undefined",
      "sqlite:a.db?mode=ro",
    ],
    ...[
      "$DATABASE_URL",
      "${DB}",
      "$(DB)",
      "${{Postgres.URL}}",
      "%DB%",
      "DATABASE_URL",
      "process.env.DATABASE_URL",
    ],
    ...[
      "host=db user=app",
      "User ID=app;Host=db",
      "DATABASE_URL=postgres://db/x",
      "localhost:5432",
      "postgres",
      "PostgreSQL",
      "10.0.0.1:5432",
    ],
    ...[
      "mysql://db/x",
      "jdbc:postgresql://db/x",
      "postgres:orders",
      "postgres:/db/x",
      "postgres//db/x",
      '"orders.db',
    ],
  ];
  for (const text of mistakes) {
    assert.throws(
      () => placeOf(text),
      /^TypeError: The store .* Pass a URL/,
      text,
    );
  }
});

Deno.test("what a console or a secret manager left in the setting is refused with its cause", () => {
  const causes = {
    "an unresolved reference": [
      "@Microsoft.KeyVault(VaultName=shop;SecretName=database-url)",
      "@Microsoft.KeyVault(SecretUri=https://shop.vault.azure.net/secrets/db/)",
      "@Microsoft.AppConfiguration(Endpoint=https://shop.azconfig.io; Key=db)",
      "secretref:database-url",
      "arn:aws:secretsmanager:eu-west-1:123456789012:secret:db-AbCdEf",
      "{{resolve:secretsmanager:db:SecretString:url}}",
      "op://shop/db/url",
      "vault:secret/data/db#url",
    ],
    "JSON": ['{"username":"app","password":"marlin"}', '{\n  "host": "db"\n}'],
    "encrypted or in Base64": [
      btoa("postgres://app:marlin@db/shop"),
      btoa("postgresql://app:marlin@db/shop"),
      "ENC[AES256_GCM,data:abc=,type:str]",
    ],
    "the mask": ["********", "[REDACTED]", "(sensitive value)"],
    "a command": [
      "psql -h db.example -p 5432 -U app shop",
      "psql 'postgresql://app:marlin@db/shop'",
      "gcloud sql connect shop --user=app",
    ],
    "only the name of a server": [
      "shop.example.eu-west-1.rds.amazonaws.com",
      "shop.example.eu-west-1.rds.amazonaws.com:5432",
      "shop.postgres.database.azure.com",
      "c-shop.example.postgres.cosmos.azure.com",
      "example.europe-west1.sql.goog.",
      "ep-example.eu-central-1.aws.neon.tech",
      "db.example.supabase.co",
      "aws-0-eu-west-1.pooler.supabase.com",
      "shop-do-user-1-0.b.db.ondigitalocean.com",
    ],
    "Cloud SQL": ["my-project:europe-west1:shop"],
  };
  for (const [cause, texts] of Object.entries(causes)) {
    for (const text of texts) {
      const explains = ({ message }: Error): boolean =>
        message.includes(cause) && !message.includes("marlin");
      assert.throws(() => placeOf(text), explains, text);
    }
  }
});

Deno.test("a text that could be a path is only doubted, and not if it is plainly one", () => {
  const doubted = [
    "projects/p/secrets/db",
    "projects/1/locations/eu/secrets/db/versions/latest",
    "@database-url",
    "rds!db-0a1b2c3d-1111-2222-3333-444455556666",
    // A program may name its files after web sites.
    "console.neon.tech",
    "app.supabase.com",
    "example.supabase.co",
    "/cloudsql/my-project:europe-west1:shop",
    "10.0.0.5",
    "postgres.railway.internal",
    "db.default.svc.cluster.local",
    "shop.example.eu-west-1.rds.amazonaws.com/shop",
  ];
  for (const text of doubted) assert.ok("doubt" in placeOf(text), text);
  const plain = [
    "projects/p/secrets/orders.db",
    "./projects/p/secrets/db",
    "./shop.example.eu-west-1.rds.amazonaws.com",
    "shop.example.eu-west-1.rds.amazonaws.com.db",
    "psql.db",
    "secrets/db",
    "[shop]",
  ];
  for (const file of plain) assert.deepEqual(placeOf(file), { file });
  assert.deepEqual(placeOf("sqlite:10.0.0.5"), { file: "10.0.0.5" });
});

Deno.test("a doubtful path explains a failure, and warns only while its file is new", async () => {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir(), before = Deno.cwd();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  Deno.chdir(folder);
  stack.defer(() => Deno.chdir(before));
  const warningsOf = async (text: string): Promise<string> => {
    await using store = await openStore(text);
    return store.openWarnings!.join("\n");
  };
  const name = "projects/p/secrets/db",
    doubt = /looks like the name of a secret/;
  await assert.rejects(warningsOf(name), doubt);
  await Deno.mkdir("projects/p/secrets", { recursive: true });
  assert.match(await warningsOf(name), doubt);
  assert.doesNotMatch(await warningsOf(name), doubt);

  const host = "shop.example.eu-west-1.rds.amazonaws.com";
  assert.doesNotMatch(await warningsOf(`./${host}`), /is taken for/);
  assert.deepEqual(placeOf(host), { file: host });
});

Deno.test("a file that exists opens, whatever its name is", async () => {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  // Windows allows no quote in a name.
  for (const name of ["${DB}", "a.db ", ...isWindows ? [] : ['a.db"']]) {
    const file = `${folder}/${name}`;
    await Deno.writeTextFile(file, "");
    assert.deepEqual(placeOf(file), { file });
  }
});

Deno.test("no error about a mistyped store has its password", async () => {
  const host = `127.0.0.1:${freePort()}`;
  const texts = [
    ...[
      "postgres://",
      '"postgres://',
      "postgress://",
      "postgres:/",
      "/none/postgres:/",
      "",
    ]
      .map((start) => `${start}app:marlin@${host}/db`),
    ...[
      "marlin#1",
      "1#marlin",
      "a/marlin",
      "a?marlin",
      "a@marlin",
      "a marlin",
      "marlin%ff",
    ]
      .map((password) => `postgres://app:${password}@${host}/db`),
    `postgres://${host}/db?password=marlin`,
    "host=127.0.0.1 password='a marlin'",
  ];
  const isSilent = (error: unknown): boolean =>
    !Deno.inspect(error).includes("marlin");
  for (const text of texts) {
    await assert.rejects(openStore(text), isSilent, text);
    assert.throws(() => resolveSettings({ durable: text }), isSilent, text);
    for (const more of [[], [`--stor=${text}`], ["order", text]]) {
      const args = ["durable", "list", "--store", text, ...more];
      const { code, err } = await ran(args, () => assert.fail());
      assert.ok(code > 1 && isSilent(err), err);
    }
  }
  await assert.rejects(new SqliteStore(texts[0]!).open(), isSilent);
});

Deno.test("a subclass that changes states but no other text is refused", async () => {
  class Counting extends SqliteStore {
    override append: SqliteStore["append"] = (batch) => super.append(batch);
  }
  class Encrypting extends Counting {
    override load(id: string): ReturnType<SqliteStore["load"]> {
      return super.load(id);
    }
  }
  class Sealing extends Encrypting {
    sealText = encodeURI;
    unsealText = decodeURI;
  }
  for (const Store of [Counting, Sealing]) {
    await using store = await openStore(new Store(":memory:"));
    assert.deepEqual(store.openWarnings, []);
  }
  class EncryptingPostgres extends PostgresStore {
    override append: PostgresStore["append"] = (batch) => super.append(batch);
    override load: PostgresStore["load"] = (id) => super.load(id);
  }
  const url = `postgresql://me@127.0.0.1:${freePort()}/orders`;
  for (
    const store of [new Encrypting(":memory:"), new EncryptingPostgres(url)]
  ) {
    await assert.rejects(
      startNode({ topologies: {}, warnings: false, durable: { store } }),
      /plain text\. Add the methods sealText and unsealText\. Texts that are stored already stay plain/,
    );
  }
});
