/** Lists after a deployment that changes `migrate` or `index`, on real databases. */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { type Node, startNode } from "rookery";
import { type DurableStore, PostgresStore, SqliteStore } from "rookery/durable";
import { assign, createMachine } from "xstate";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { someOf } from "../support/sim_scenario.ts";
import { intercepted } from "../support/store_link.ts";
import { keysUpTo } from "./fleet.ts";
import { patient } from "./store_cluster.ts";

function guestOf(version: string, name: string, more = {}) {
  const arrive = { target: name, actions: assign(({ event }) => event.with) };
  return createMachine({
    version,
    context: { email: "Ann@Example.com" },
    initial: "new",
    states: {
      new: { on: { arrive, leave: `${name}Over` } },
      [name]: more,
      [`${name}Over`]: { type: "final" },
      gone: {},
    },
  } as any);
}

const first = guestOf("1", "waiting"), second = guestOf("2", "resting");

function migrate(stored: any, version: string) {
  if (version === "2") return stored;
  if (version !== "1") throw new Error(`Unknown version ${version}`);
  return { ...stored, value: stored.value.replace("waiting", "resting") };
}

const asTyped = ({ context }: any) => context.email;
const lowered = ({ context }: any) => context.email.toLowerCase();
const minified = (e: any) => e.context.email;
const ann = { where: { email: "Ann@Example.com" } };
const lowAnn = { where: { email: "ann@example.com" } };

class Hotel extends AsyncDisposableStack {
  /** The loads that new nodes may still make. The others wait for the end of the test. */
  loadsLeft = Infinity;
  readonly #ended = Promise.withResolvers<void>();
  readonly #open: () => DurableStore;
  readonly #kind: object;
  readonly #store: DurableStore;

  constructor(open: () => DurableStore, kind: object) {
    super();
    this.#open = open;
    this.#kind = kind;
    this.#store = this.use(open());
  }

  async start(machine: any, options: object = {}): Promise<Node> {
    const store = intercepted(this.use(this.#open()), async (call, method) => {
      if (method === "load" && this.loadsLeft-- <= 0) await this.#ended.promise;
      return await call();
    });
    const node = this.use(
      await startNode({ topologies: {}, warnings: false, durable: { store } }),
    );
    this.defer(this.#ended.resolve);
    node.host("guest", machine, { ...this.#kind, ...options });
    return node;
  }

  /** Leaves guests of the first version, and no node. */
  async fill(count: number, index?: object, event = {}): Promise<void> {
    const node = await this.start(first, { index });
    await Promise.all(
      keysUpTo(count).map((key) =>
        node.actor("guest", key).ask({ type: "arrive", ...event }, patient)
      ),
    );
    if (index) await this.caughtUp();
    await node.stop();
  }

  /** Waits until a pass with other marks than `before` has ended. Returns its marks. */
  async caughtUp(before = ""): Promise<string> {
    let marks = "";
    await this.#store.open();
    await eventually(async () => {
      marks = (await this.#store.readLedger!("/index/guest")).text ?? "?";
      assert.ok(!marks.includes("?") && marks !== before);
    });
    return marks;
  }

  async writes(): Promise<number> {
    const rows = await this.#store.list({ type: "guest", limit: 1_000 });
    return rows.reduce((sum, { seq }) => sum + seq, 0);
  }
}

/** A search may be `busy` on an overloaded machine, but never wrong. */
async function count(node: Node, filter: object): Promise<number> {
  let found: number | Error | undefined;
  await eventually(async () => {
    found = await node.count("guest", filter).catch((error) => error);
    assert.notEqual(Object(found).code, "busy");
  });
  if (found instanceof Error) throw found;
  const { actors } = await node.list("guest", { ...filter, limit: 1_000 });
  assert.equal(actors.length, found);
  return found!;
}

const ofBothKinds: Record<string, (hotel: Hotel) => Promise<void>> = {
  async "a renamed state is found, also after a rollback, and its delay doesn't start"(
    hotel,
  ) {
    await hotel.fill(3);
    const timed = guestOf("2", "resting", { after: { 1: "gone" } });
    const node = await hotel.start(timed, { migrate });
    assert.equal(await count(node, { state: "resting" }), 3);
    await hotel.caughtUp();
    assert.equal(await count(node, { state: "gone" }), 0);
    await node.stop();
    const back = await hotel.start(first);
    assert.equal(await count(back, { state: "waiting" }), 3);
    const { value } = await back.actor("guest", "1").snapshot(patient);
    assert.equal(value, "waiting");
  },

  async "finished actors are found in their renamed state"(hotel) {
    await hotel.fill(2, undefined, { type: "leave" });
    const node = await hotel.start(second, { migrate });
    const filter = { state: "restingOver", status: "done" };
    assert.equal(await count(node, filter), 2);
  },

  async "a changed function of index applies to idle actors"(hotel) {
    await hotel.fill(1, { email: asTyped });
    const node = await hotel.start(first, { index: { email: lowered } });
    assert.deepEqual(
      [await count(node, lowAnn), await count(node, ann)],
      [1, 0],
    );
  },

  async "a function that throws stops no search, and its actor is found after the fix"(
    hotel,
  ) {
    await hotel.fill(1, { email: lowered }, { with: { email: null } });
    const broken = await hotel.start(first, { index: { email: lowered } });
    await broken.actor("guest", "ann").ask({ type: "arrive" }, patient);
    await eventually(async () => assert.equal(await count(broken, lowAnn), 1));
    await broken.stop();
    const email = ({ context }: any) => context.email?.toLowerCase() ?? "none";
    const node = await hotel.start(first, { index: { email } });
    assert.equal(await count(node, { where: { email: "none" } }), 1);
  },
};

const ofDurable: typeof ofBothKinds = {
  async "in a rolling deployment, each version finds each actor once, by its own name"(
    hotel,
  ) {
    await hotel.fill(3);
    const old = await hotel.start(first);
    assert.equal(await count(old, { state: "waiting" }), 3);
    const node = await hotel.start(second, { migrate });
    const both = async () => [
      await count(node, { state: "waiting" }),
      await count(node, { state: "resting" }),
    ];
    assert.deepEqual(await both(), [0, 3]);
    assert.equal(await count(old, { state: "waiting" }), 3);
    await old.stop();
    assert.deepEqual(await both(), [0, 3]);
    await hotel.caughtUp();
    assert.deepEqual(await both(), [0, 3]);
    const back = await hotel.start(first);
    assert.equal(await count(back, { state: "waiting" }), 3);
    assert.deepEqual(await both(), [0, 3]);
  },

  async "hot reload swaps a function back and forth"(hotel) {
    const node = await hotel.start(first, { index: { email: asTyped } });
    await node.actor("guest", "1").ask({ type: "arrive" }, patient);
    for (const email of [lowered, asTyped, lowered]) {
      node.host("guest", first, { replace: true, index: { email } });
      assert.equal(await count(node, lowAnn), email === lowered ? 1 : 0);
      await node.actor("guest", "1").snapshot(patient);
    }
  },

  async "a minified build rewrites no actor, and its searches don't wait for the pass"(
    hotel,
  ) {
    await hotel.fill(150, { email: asTyped });
    const marks = await hotel.caughtUp(), writes = await hotel.writes();
    const node = await hotel.start(first, { index: { email: minified } });
    assert.equal(await count(node, ann), 150);
    await hotel.caughtUp(marks);
    assert.equal(await hotel.writes(), writes);
    await node.stop();
    hotel.loadsLeft = 100;
    const slow = await hotel.start(first, { index: { email: asTyped } });
    assert.equal(await count(slow, ann), 150);
  },

  async "a migrate that changes nothing that is listed doesn't make searches wait for loads"(
    hotel,
  ) {
    const index = { email: asTyped };
    await hotel.fill(1, index);
    hotel.loadsLeft = 0;
    const node = await hotel.start(guestOf("2", "waiting"), {
      index,
      migrate: (stored: any, version: string) => ({
        ...migrate(stored, version),
        value: stored.value,
      }),
    });
    assert.equal(await count(node, { ...ann, state: "waiting" }), 1);
  },
};

/** An ordinary run has saved actors on one of the databases. */
const savedOn = someOf("saved lists", ["SQLite", "PostgreSQL"]);

async function runAll(
  t: Deno.TestContext,
  database: string,
  newStore: () => Promise<() => DurableStore>,
): Promise<void> {
  const kinds = [
    ["durable", {}, { ...ofBothKinds, ...ofDurable }],
    [
      "saved",
      { store: { everyMs: 10 } },
      savedOn.includes(database) ? ofBothKinds : {},
    ],
  ] as const;
  for (const [kind, options, tests] of kinds) {
    for (const [name, test] of Object.entries(tests)) {
      await t.step(`${kind}: ${name}`, async () => {
        await using hotel = new Hotel(await newStore(), options);
        await test(hotel);
      });
    }
  }
}

Deno.test("SQLite: lists follow the code", async (t) => {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  await runAll(t, "SQLite", async () => {
    const file = `${await Deno.makeTempDir({ dir: folder })}/guests.db`;
    return () => new SqliteStore(file);
  });
});

Deno.test({
  name: "PostgreSQL: lists follow the code",
  ignore: needs("postgres"),
  async fn(t) {
    await using server = await PostgresServer.start();
    await runAll(t, "PostgreSQL", async () => {
      const url = await server.newSchema();
      return () => new PostgresStore(url);
    });
  },
});
