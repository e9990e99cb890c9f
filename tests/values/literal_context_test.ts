// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { assign, createActor, createMachine, forwardTo } from "xstate";
import { movingKinds, testKinds, upTo } from "../postpone/cluster.ts";

const first = () => ({
  deep: { list: [{ n: 0 }] },
  map: new Map([["a", { n: 0 }]]),
  set: new Set<number>(),
  date: new Date(0),
  bytes: Buffer.from([0]),
  buffer: new ArrayBuffer(1),
  link: new URL("https://example.test/"),
});

function spoil({ deep, map, set, date, bytes, buffer, link }: any): void {
  deep.list[0].n++;
  deep.list.push(1);
  map.get("a").n++;
  set.add(1);
  date.setTime(1);
  bytes[0]++;
  new Uint8Array(buffer)[0]!++;
  link.searchParams.append("page", "2");
}

testKinds(
  movingKinds,
  "each key has its own copy of a literal context, also in a child machine",
  async (cluster) => {
    const seen: unknown[] = [], literals = [first(), first()];
    const edit = assign(({ context }: any) => {
      seen.push(JSON.stringify([context, [...context.map, ...context.set]]));
      spoil(context);
      return {};
    }) as any;
    const child = createMachine({
      context: literals[0]!,
      on: { edit: { actions: edit } },
    });
    const { caller } = await cluster.run(
      createMachine({
        context: literals[1]!,
        invoke: { id: "child", src: child },
        on: { edit: { actions: [edit, forwardTo("child")] } },
      }).provide({}),
    );
    for (const key of ["1", "2"]) {
      await cluster.settle(cluster.actorAt(caller, key).ask({ type: "edit" }));
    }
    assert.equal(seen.length, 4);
    assert.equal(new Set(seen).size, 1);
    assert.deepEqual(literals, [first(), first()]);
    const spoilt = first();
    spoil(spoilt);
    assert.deepEqual(await cluster.contextOf(cluster.actorAt(caller)), spoilt);
  },
);

testKinds(
  ["keyed"],
  "keys share frozen objects, instances and services, and a copy keeps its inner references",
  async (cluster) => {
    const shared = {
      table: Object.freeze(upTo(5_000)),
      client: new (class Client {})(),
      mailer: { send(): void {} },
      clock: {
        get now() {
          return 1;
        },
      },
      store: new Proxy({}, {}),
    };
    const ring: any = {};
    ring.next = ring;
    let got: any;
    await cluster.settle(
      (await cluster.run(createMachine({
        context: { ...shared, ring, format: String },
        entry: ({ context }) => got = context,
      }))).actor.snapshot(),
    );
    for (const [name, part] of Object.entries(shared)) {
      assert.equal(got[name], part, name);
    }
    assert.notEqual(got.ring, ring);
    assert.equal(got.ring.next, got.ring);
  },
);

testKinds(
  ["keyed"],
  "a spawned actor and plain XState get the literal itself, although keys of its machine run",
  async (cluster) => {
    const plan = { seats: 1 }, isLiteral: boolean[] = [];
    const machine = createMachine({
      context: { plan },
      entry: ({ context }) => isLiteral.push(context.plan === plan),
    });
    const { actor, host } = await cluster.run(machine);
    await cluster.settle(actor.snapshot());
    host.spawn("shop", machine);
    createActor(machine).start().stop();
    assert.deepEqual(isLiteral, [false, true, true]);
  },
);

testKinds(
  ["keyed"],
  "a machine gets a copy if it spawns itself, or is made from the config of one that runs",
  async (cluster) => {
    const lists: unknown[] = [], literal: unknown[] = [];
    const folder: any = createMachine({
      context: { files: literal },
      entry: ({ context }) => lists.push(context.files),
      on: { nest: { actions: assign(({ spawn }) => (spawn(folder), {})) } },
    });
    const { actor, host } = await cluster.run(folder);
    await cluster.settle(actor.ask({ type: "nest" }));
    host.host("archive", createMachine({ ...folder.config }), { store: false });
    await cluster.settle(host.actor("archive", "1").snapshot());
    assert.deepEqual(lists.map((list) => list === literal), [
      false,
      false,
      false,
    ]);
  },
);

testKinds(
  movingKinds,
  "host refuses a literal context with over 1,000 values",
  async (cluster) => {
    const node = await cluster.start();
    const having = (count: number) =>
      createMachine({ id: "prices", context: { list: upTo(count - 1) } });
    for (
      const machine of [
        having(1_001),
        createMachine({ invoke: { src: having(1_001) } }),
        createMachine({}, { actors: { child: having(1_001) } }),
      ]
    ) {
      assert.throws(
        () => cluster.host(node, machine),
        /Cannot host desk: .* prices, which has over 1000 values.*Object\.freeze/,
      );
    }
    cluster.host(node, having(1_000));
  },
);
