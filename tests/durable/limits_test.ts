// deno-lint-ignore-file no-explicit-any -- the machines' types are not the subject
import assert from "node:assert/strict";
import { reply } from "rookery";
import { assign, createMachine, sendTo } from "xstate";
import { Ref, type View, World } from "./world.ts";

Deno.test("a reply that is too long to be stored is refused", async () => {
  const world = new World();
  const node = world.start("a", [
    createMachine({
      id: "m",
      on: {
        GET: {
          actions: reply(({ event }: any) => "x".repeat(event.length) as never),
        },
      },
    }),
  ]);
  const get = (length: number) =>
    world.settle(node.ask("m/1", { type: "GET", length }));
  await assert.rejects(
    get(20_000),
    /Cannot reply to GET with 20002 characters: the limit is 20000/,
  );
  assert.equal((await get(19_000) as string).length, 19_000);
});

Deno.test("an actor keeps its latest 256 replies, apart from its state", async () => {
  const world = new World();
  const machine = createMachine({
    id: "m",
    context: { n: 0 },
    on: {
      GET: {
        actions: [
          assign({ n: ({ context }) => context.n + 1 }),
          reply(({ context, event }: any) =>
            `${context.n}`.padEnd(event.length) as never
          ),
        ],
      },
    },
  } as any);
  const node = world.start("a", [machine]);
  const get = async (id: number, length: number) => {
    const event = { type: "GET", length };
    const answer = await world.settle(node.ask("m/1", event, `${id}`));
    return typeof answer === "string" ? Number(answer) : answer;
  };
  for (let id = 1; id <= 300; id++) assert.equal(await get(id, 0), id);
  assert.equal(await get(300, 0), 300);
  assert.equal(await get(45, 0), 45);
  assert.equal(await get(1, 0), 301);

  for (let id = 400; id < 420; id++) await get(id, 6_000);
  assert.equal(await get(419, 0), 321);
  const { state } = (await world.store.load("m/1"))!;
  assert(state.length < 1_000, `the row has ${state.length} characters`);
});

Deno.test("an actor can't send without end to actors that don't take it", async () => {
  const world = new World();
  const node = world.start("a", [
    createMachine({
      id: "m",
      context: { n: 0 },
      on: {
        TELL: {
          actions: [
            assign({ n: ({ context }: any) => context.n + 1 }),
            sendTo(Ref.to("gone/1"), ({ event }) => event),
          ],
        },
      },
    } as any),
  ]);
  const tell = (text = "") =>
    world.settle(node.ask("m/1", { type: "TELL", text }));
  await assert.rejects(
    tell("x".repeat(1_000_000)),
    /Cannot send to gone\/1: 0 events with 0 characters have not arrived/,
  );
  await world.settle(
    Promise.all(Array.from({ length: 1_000 }, () => tell())),
  );
  await assert.rejects(tell(), /Cannot send to gone\/1: 1000 events/);
  assert.equal((await world.settle(node.snapshot("m/1"))).context.n, 1_000);
});

Deno.test("an event whose step fits no outbox holds up no later one", async () => {
  const world = new World();
  const node = world.start("a", [
    createMachine({
      id: "first",
      on: { TELL: { actions: sendTo(Ref.to("m/1"), ({ event }) => event) } },
    } as any),
    createMachine({
      id: "m",
      context: { n: 0 },
      on: {
        TELL: {
          actions: [
            assign({ n: ({ context }: any) => context.n + 1 }),
            sendTo(
              Ref.to("gone/1"),
              ({ event }: any) => ({ type: "x".repeat(event.length) }),
            ),
          ],
        },
      },
    } as any),
  ]);
  for (const length of [1_000_000, 1]) {
    await world.settle(node.ask("first/1", { type: "TELL", length }));
  }
  await world.pass(3_000);
  assert.equal((await world.settle(node.snapshot("m/1"))).context.n, 1);
});

Deno.test("a sender with too many waiting messages is told so at once", async () => {
  const world = new World();
  const machine = createMachine({
    id: "m",
    context: { n: 0 },
    on: {
      ADD: { actions: assign({ n: ({ context }: any) => context.n + 1 }) },
    },
  } as any);
  const node = world.start("a", [machine]);
  const asked = Array.from(
    { length: 1_025 },
    () => node.ask("m/1", { type: "ADD" }),
  );
  await assert.rejects(asked.pop()!, /busy/);
  const last = await world.settle(Promise.all(asked)) as View[];
  assert.equal(last.at(-1)!.context.n, 1_024);
});

Deno.test("a long event appears in the history only with its type", async () => {
  const world = new World();
  Object.assign(world.store, { historyPayloads: true });
  const node = world.start("a", [
    createMachine({ id: "m", on: { HI: { actions: () => {} } } }),
  ]);
  for (const length of [5_000, 1]) {
    const event = { type: "HI", text: "x".repeat(length) };
    await world.settle(node.ask("m/1", event));
  }
  const history = await world.store.history("m/1", { limit: 2 });
  assert.deepEqual(history.map(({ event }) => event), [
    '{"type":"HI","text":"x"}',
    '{"type":"HI"}',
  ]);
  assert.deepEqual(history.map((step) => step.lacksPayload), [undefined, true]);
});
