import assert from "node:assert/strict";
import { startNode } from "rookery";
import { simulation } from "rookery/sim";
import { assign, createActor, createMachine, sendTo } from "xstate";
import { record, type Recorder } from "../../src/inspector/mod.ts";
import { readRecording } from "../../src/inspector/page/timeline/recording_file.ts";

const job = createMachine({
  id: "job",
  initial: "waiting",
  states: { waiting: { on: { finish: "done" } }, done: { type: "final" } },
});

const office = createMachine({
  id: "office",
  context: { note: "" },
  initial: "idle",
  on: {
    write: { actions: assign({ note: ({ event }) => event.note }) },
    fail: {
      actions: () => {
        throw new Error("out of paper");
      },
    },
  },
  states: {
    idle: { on: { work: "busy" } },
    busy: {
      invoke: { id: "job", src: job, onDone: "idle" },
      on: { hurry: { actions: sendTo("job", { type: "finish" }) } },
    },
  },
});

/** Reads the file as the page does. */
function open(recorder: Recorder) {
  const read = readRecording(recorder.text());
  assert(read.ok, JSON.stringify(read));
  const typesAt = (path: string) =>
    read.recording.history(path).steps.map(({ type }) => type);
  return { ...read, typesAt };
}

for (const when of ["before", "after"]) {
  Deno.test(`a recording that begins ${when} the start has every actor's events, and the crash`, () => {
    const actor = createActor(office);
    actor.subscribe({ error: () => {} });
    if (when === "after") actor.start();
    using recorder = record(actor);
    actor.start();
    for (const type of ["work", "hurry", "fail"]) actor.send({ type });
    const { recording, about, typesAt } = open(recorder);
    assert.deepEqual(Object.keys(about.charts), ["office", "job"]);
    assert.deepEqual(typesAt(about.title), [
      "work",
      "hurry",
      "xstate.done.actor.job",
      "fail",
    ]);
    assert.equal(typesAt("job")[0], "finish");
    const { to, atMs } = recording.history("job").steps[0]!;
    assert(recording.at(atMs).actors.has(to), "the page doesn't list the job");
    const [crash] = recording.history(about.title).crashes;
    assert.match(crash!.causes[0]!, /out of paper/);
    assert.equal(crash!.value, "idle");
  });
}

Deno.test("a recording has nothing from after it was stopped", () => {
  const actor = createActor(office).start();
  const recorder = record(actor);
  actor.send({ type: "work" });
  recorder[Symbol.dispose]();
  actor.send({ type: "hurry" });
  const { about, typesAt } = open(recorder);
  assert.deepEqual(typesAt(about.title), ["work"]);
});

Deno.test("a long recording drops its beginning and still opens", async () => {
  const actor = createActor(office).start();
  using recorder = record(actor);
  for (let n = 0; n < 1_500; n++) {
    const note = Array(12).fill(`${n}`.padEnd(900));
    actor.send({ type: "write", n, note });
    await null;
  }
  assert(recorder.text().length < 33_000_000);
  const { about, recording } = open(recorder);
  const numbers = recording.history(about.title).steps
    .map(({ payload }) => (payload as { n: number }).n);
  assert(numbers[0]! > 0);
  assert.equal(numbers.at(-1), 1_499);
  assert.equal(numbers.length, 1_500 - numbers[0]!);
});

Deno.test("a node is recorded with its actors, and other values get advice", async () => {
  const sim = simulation({ seed: 1 });
  await using node = await sim.settle(
    startNode({ topologies: {} }, sim.host("10.0.0.1")),
  );
  const handle = node.spawn("printing", job);
  using recorder = record(node, { clock: sim.clock });
  assert.match(recorder.text(), /"printing"/);
  for (const value of [handle, handle.ref, job, undefined]) {
    assert.throws(() => record(value as never), /Pass a node, node.root/);
  }
});

Deno.test("an event through a handle is from the actor that delivers it, which isn't named as its sender", async () => {
  const sim = simulation({ seed: 1 });
  await using node = await sim.settle(
    startNode({ topologies: {} }, sim.host("10.0.0.1")),
  );
  const handle = node.spawn("office", office);
  using recorder = record(node, { clock: sim.clock });
  await sim.settle(handle.ask({ type: "write" }));
  const [step] = open(recorder).recording.history("actors/office").steps;
  assert.deepEqual([step?.type, step?.sender], ["write", undefined]);
  const relay = new RegExp(`"id":"${step?.from}"[^{}]*"name":"processes"`);
  assert.match(recorder.text(), relay);
});
