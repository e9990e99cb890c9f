import assert from "node:assert/strict";
import { assign, raise, sendTo, setup } from "xstate";
import { lifecycle } from "../../../src/otp/mod.ts";
import type { Frame, Step } from "../../../src/inspector/watch/frame.ts";
import {
  selectedStepsMax,
  stepsMax,
} from "../../../src/inspector/watch/step_store.ts";
import { Secret } from "../../../src/wire/secret.ts";
import { inspected, type TestViewer } from "./viewers.ts";

/** An oven that burns out, after it has told a bell. */
const oven = setup({
  types: {
    context: {} as { celsius: number; pin: Secret; recipe: { loaves: number } },
    events: {} as { type: "heat"; by: number; pin?: Secret } | { type: "open" },
  },
  actions: {
    warm: assign({
      celsius: ({ context, event }) =>
        event.type === "heat" ? context.celsius + event.by : context.celsius,
    }),
    burnOut() {
      throw new Error("The oven burnt out", { cause: new Error("no fan") });
    },
    ring: sendTo(({ system }) => system.get("bell"), { type: "ring" }),
  },
  guards: { isHot: ({ context }) => context.celsius > 200 },
}).createMachine({
  id: "oven",
  context: { celsius: 20, pin: new Secret("1234"), recipe: { loaves: 2 } },
  initial: "cold",
  states: {
    cold: {
      on: { heat: { actions: "warm" } },
      always: { guard: "isHot", target: "hot" },
    },
    hot: { entry: "ring", on: { heat: { actions: "burnOut" } } },
  },
});

const bell = setup({}).createMachine({
  id: "bell",
  context: { rings: 0 },
  on: {
    ring: {
      actions: [
        assign({ rings: ({ context }) => context.rings + 1 }),
        raise({ type: "echo" }),
      ],
    },
    echo: {},
  },
});

const kitchen = [
  { id: "bell", logic: bell },
  { id: "oven", logic: oven },
];

function stepsIn(frames: readonly Frame[]): readonly Step[] {
  return frames.flatMap(({ steps = [] }) => steps);
}

async function selected(
  at: ReturnType<typeof inspected>,
  path: string,
): Promise<TestViewer> {
  const viewer = at.connect();
  await at.pass(0);
  viewer.viewing.configure({ selected: at.idAt(path) });
  await at.pass(100);
  return viewer;
}

Deno.test("each step of the selected actor has its event, transitions and changes", async () => {
  using at = inspected(kitchen);
  const viewer = await selected(at, "oven");
  viewer.take();
  at.at("oven").send({ type: "heat", by: 10 });
  at.at("oven").send({ type: "open" });
  at.at("oven").send({ type: "heat", by: 200, pin: new Secret("5678") });
  await at.pass(100);
  const frames = viewer.take();
  const [first, ignored, last] = stepsIn(frames) as [Step, Step, Step];
  assert.deepEqual([first.type, first.payload], ["heat", { by: 10 }]);
  assert.deepEqual(first.changes, [{
    path: ["celsius"],
    before: 20,
    after: 30,
  }]);
  assert.deepEqual([first.value, first.to], ["cold", at.idAt("oven")]);
  assert.deepEqual(
    [ignored.type, ignored.fired, ignored.changes],
    ["open", undefined, undefined],
  );
  assert.deepEqual(last.payload, { by: 200, pin: "protected" });
  assert.deepEqual([last.value, last.fired?.length], ["hot", 2]);
  assert(!JSON.stringify(frames).match(/1234|5678/));
});

Deno.test("a step knows its sender", async () => {
  using at = inspected(kitchen);
  const viewer = await selected(at, "oven");
  at.at("oven").send({ type: "heat", by: 300 });
  await at.pass(100);
  viewer.take();
  viewer.viewing.configure({ selected: at.idAt("bell") });
  await at.pass(100);
  const [ring] = stepsIn(viewer.take());
  assert.deepEqual([ring?.type, ring?.from], ["ring", at.idAt("oven")]);
  assert.equal(ring?.sender, "oven");
});

Deno.test("a newly selected actor shows its latest steps, also those before a restart", async () => {
  using at = inspected(kitchen);
  const viewer = at.connect();
  await at.pass(0);
  for (let by = 0; by < stepsMax; by++) {
    at.at("oven").send({ type: "heat", by: 0 });
  }
  at.at("oven").send({ type: "heat", by: 300 });
  at.at("oven").send({ type: "heat", by: 1 });
  await at.pass(1_000);
  viewer.take();
  viewer.viewing.configure({ selected: at.idAt("oven") });
  await at.pass(100);
  const frames = viewer.take();
  const steps = stepsIn(frames);
  assert.equal(steps.length, stepsMax);
  assert.equal(frames.find(({ missed }) => missed)?.missed, 2);
  const crashed = steps.at(-1);
  assert.deepEqual(crashed?.payload, { by: 1 });
  assert.notEqual(crashed?.to, at.idAt("oven"));
  assert.equal(typeof crashed?.crash, "number");
  at.at("oven").send({ type: "open" });
  await at.pass(100);
  assert.deepEqual(stepsIn(viewer.take()).map(({ type }) => type), ["open"]);
});

Deno.test("a flood of events is cut, and the missing steps are counted", async () => {
  using at = inspected(kitchen);
  const viewer = await selected(at, "oven");
  viewer.take();
  for (let sent = 0; sent < 1_000; sent++) {
    at.at("oven").send({ type: "heat", by: 0 });
  }
  await at.pass(100);
  const frames = viewer.take();
  assert.equal(stepsIn(frames).length, selectedStepsMax);
  const missed = frames.reduce((sum, { missed = 0 }) => sum + missed, 0);
  assert.equal(missed, 1_000 - selectedStepsMax);
});

Deno.test("the state before a crash is kept even if nobody watches", async () => {
  using at = inspected(kitchen);
  at.at("oven").send({ type: "heat", by: 300 });
  at.at("oven").send({ type: "heat", by: 7 });
  await at.pass(60_000);
  const viewer = at.connect();
  await at.pass(0);
  const [{ crashes = [], lifecycle = [] }] = viewer.take() as [Frame];
  const [crash] = crashes;
  assert.equal(crashes.length, 1);
  const entry = lifecycle.find(({ type }) => type === "crashed");
  assert.equal(crash?.sequence, entry?.sequence);
  assert.deepEqual(
    { path: crash?.path, chart: crash?.chart, value: crash?.value },
    { path: "oven", chart: "oven", value: "hot" },
  );
  assert.deepEqual(crash?.context, {
    celsius: 320,
    pin: "protected",
    recipe: { loaves: 2 },
  });
  assert.deepEqual(crash?.event, { type: "heat", payload: { by: 7 } });
  assert.deepEqual(crash?.causes, ["The oven burnt out", "no fan"]);
  assert.match(crash!.stack[0]!, /^burnOut \(.*steps_test\.[jt]s:\d+:\d+\)$/);
  assert.equal(crash?.action?.name, "burnOut");
  assert.match(crash!.action!.source, /throw .*Error\("The oven burnt out"/);
});

Deno.test("a preview shows what an event would do, and does nothing", async () => {
  using at = inspected(kitchen);
  const id = at.idAt("oven");
  const preview = await at.hub.preview(id, { type: "heat", by: 300 });
  assert("value" in preview);
  assert.equal(preview.value, "hot");
  assert.equal(preview.fired.length, 1);
  assert.deepEqual(preview.changes, [{
    path: ["celsius"],
    before: 20,
    after: 320,
  }]);
  assert.equal(at.at("oven").getSnapshot().value, "cold");
  assert.equal(at.at("bell").getSnapshot().context.rings, 0);
  const ignored = await at.hub.preview(id, { type: "open" });
  assert.deepEqual("fired" in ignored && ignored.fired, []);
  assert("reason" in await at.hub.preview("x:0", { type: "open" }));
});

Deno.test("viewers may send events only to actors of the program, and only if the host allows it", async () => {
  const event = { type: "heat", by: 5 };
  const allow = { send: (path: string) => path === "oven" };
  using at = inspected(kitchen, { allow });
  const send = (path: string) =>
    at.hub.act({ action: "send", id: at.idAt(path), event });
  assert.deepEqual(send("oven"), { ok: true });
  await at.pass(0);
  assert.equal(at.at("oven").getSnapshot().context.celsius, 25);
  const entry = lifecycle(at.at("oven")).recent().at(-1)!;
  assert.equal(entry.type === "event_sent" && entry.event, "heat");
  const refused = await send("bell");
  assert.deepEqual(
    [refused.ok, "code" in refused && refused.code],
    [false, "unsupported"],
  );
  using other = inspected(kitchen);
  const forbidden = other.hub.act({
    action: "send",
    id: other.idAt("oven"),
    event,
  });
  assert.equal("code" in forbidden && forbidden.code, "forbidden");
});

Deno.test("in a busy program, only some steps of other actors are recorded, and their changes stay right", async () => {
  using at = inspected(kitchen);
  const viewer = at.connect();
  await at.pass(100);
  const heat = (times: number) => {
    for (let n = 0; n < times; n++) at.at("oven").send({ type: "heat", by: 1 });
  };
  heat(170);
  await at.pass(100);
  heat(1);
  await at.pass(100);
  viewer.viewing.configure({ selected: at.idAt("oven") });
  await at.pass(100);
  const last = stepsIn(viewer.take()).slice(-2);
  assert.deepEqual(last.map(({ changes }) => changes![0]!.before), [147, 190]);
});
