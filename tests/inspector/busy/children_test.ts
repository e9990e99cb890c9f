/**
 * Which children share their rows.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import {
  createMachine,
  enqueueActions,
  fromPromise,
  sendTo,
  spawnChild,
} from "xstate";
import { kinds, startActor } from "../recent/cluster.ts";
import { BusyCluster, timesIn } from "./cluster.ts";

/** As from nanoid and cuid2. */
const randomIds = [
  "V1StGXR8_Z5jdHi6B",
  "tz4a98xxat96iws9z",
  "7kQ-xw_Lm",
  "pQrs",
];

type Child = readonly [logic: unknown, id: string | undefined];

/** Lets `mailer` spawn the children, and returns the rows that have any time, the busiest first. */
async function rowsOf(
  all: BusyCluster,
  children: readonly Child[],
): Promise<string[]> {
  const actions = enqueueActions(({ enqueue }: any) => {
    for (const [logic, id] of children) enqueue.spawnChild(logic, { id });
  });
  const node = await all.startTimed();
  const mailer = startActor(node, "named", "mailer", {
    on: { go: { actions } },
  });
  const { rows, nodes } = await all.measure(() => mailer.send({ type: "go" }));
  return rows.filter(({ share }) => share > 0).map(({ actors, share }) =>
    `${actors} ${Math.round(share * nodes[0]!.measuredMs!)}`
  );
}

for (const kind of kinds) {
  Deno.test(`children with random ids share a row for each named logic: ${kind}`, async () => {
    await using all = new BusyCluster();
    const node: any = await all.startTimed();
    const job = (ms: number) =>
      createMachine({ on: { work: { actions: () => all.compute(ms) } } });
    const id = ({ event }: any) => event.id;
    const work = sendTo(id, { type: "work" });
    const machine = createMachine({
      on: {
        render: { actions: [spawnChild("render", { id }), work] },
        sign: { actions: [spawnChild("sign", { id }), work] },
      },
    } as any, { actors: { render: job(8), sign: job(1) } });
    const store = { keyed: false, saved: { everyMs: 1_000 } }[kind as string];
    if (kind === "named") node.spawn("mailer", machine);
    else node.host("mailer", machine, { store });
    const mailer = node.actor("mailer", ...kind === "named" ? [] : ["1"]);
    const answer = await all.measure(() => {
      for (const id of randomIds) {
        mailer.send({ type: "render", id });
        mailer.send({ type: "sign", id: id.toUpperCase() });
      }
    });
    const parent = kind === "named" ? "mailer" : "mailer/*";
    assert.deepEqual(timesIn(answer), {
      [`${parent}/* (render) work`]: 32,
      [`${parent}/* (sign) work`]: 4,
    });
  });
}

Deno.test("children with random ids share a row for each logic without a name, as do their own children", async () => {
  await using all = new BusyCluster();
  const job = (ms: number) =>
    fromPromise(() => Promise.resolve(all.compute(ms)));
  const render = job(8), sign = job(1);
  const batch = createMachine({ invoke: { id: "zip", src: job(2) } });
  const children = randomIds.flatMap((id): Child[] => [
    [render, id],
    [sign, id.toLowerCase() + "s"],
    [batch.provide({}), `b${id}`],
  ]);
  assert.deepEqual(await rowsOf(all, children), [
    "mailer/* 32",
    "mailer/*/zip 8",
    "mailer/* 4",
  ]);
});

Deno.test("children whose ids are only numbers stay apart if their code differs", async () => {
  await using all = new BusyCluster();
  const logics = [
    fromPromise(() => Promise.resolve(all.compute(8))),
    fromPromise(() => Promise.resolve(all.compute(4))),
    createMachine({ id: "sign", entry: () => all.compute(3) }),
    createMachine({ entry: () => all.compute(2) }),
    createMachine({
      entry: () => all.compute(1),
      on: { stop: { actions() {} } },
    }),
  ];
  const children = [...logics, ...logics].map((it, n): Child => [it, `${n}`]);
  assert.deepEqual(
    await rowsOf(all, children),
    [16, 8, 6, 4, 2].map((ms) => `mailer/* ${ms}`),
  );
});

Deno.test("numbered children share a row although each has a new logic", async () => {
  await using all = new BusyCluster();
  const job = (ms: number) =>
    fromPromise(() => Promise.resolve(all.compute(ms)));
  const children = [1, 2, 3].flatMap((
    n,
  ): Child[] => [[job(8), `pdf-${n}`], [job(1), `mail-${n}`]]);
  assert.deepEqual(await rowsOf(all, children), [
    "mailer/pdf-* 24",
    "mailer/mail-* 3",
  ]);
});

Deno.test("invoked children and named actors keep their own rows although they have one logic", async () => {
  await using all = new BusyCluster();
  const node = await all.startTimed();
  const src = createMachine({ entry: () => all.compute(5) });
  const invoke = [{ id: "main", src }, { id: "backup", src }];
  const answer = await all.measure(() => {
    node.spawn("link", createMachine({ invoke }));
    for (const name of ["east", "west"]) node.spawn(name, src);
  });
  assert.deepEqual(timesIn(answer), {
    "link/main start": 5,
    "link/backup start": 5,
    "east start": 5,
    "west start": 5,
  });
});
