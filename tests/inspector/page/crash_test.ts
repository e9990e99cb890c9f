import assert from "node:assert/strict";
import { type Node, Secret } from "rookery";
import { record } from "rookery/inspector";
import { type AnyStateMachine, createMachine } from "xstate";
import { crashTestOf } from "../../../src/inspector/page/actor/crash_test_text.ts";
import { readRecording } from "../../../src/inspector/page/timeline/recording_file.ts";
import type { CrashReport } from "../../../src/inspector/watch/frame.ts";
import { sourceOf } from "../../../src/inspector/watch/source_text.ts";
import { placeText, stackLine } from "../../../src/inspector/watch/stack.ts";
import { Cluster } from "../recent/cluster.ts";
import { runCopiedTests } from "./copied_tests.ts";
import { cases } from "./crashing_machines.ts";

/** The report as a page gets it, here through a recording. */
async function crashOf(
  { sim }: Cluster,
  node: Node,
  machine: AnyStateMachine,
  event: { readonly type: string },
  before: readonly string[] = [],
): Promise<CrashReport> {
  using recorder = record(node);
  const actor = node.spawn(machine.id, machine);
  for (const type of before) actor.send({ type });
  await assert.rejects(sim.settle(node.actor(machine.id).ask(event)));
  const read = readRecording(recorder.text());
  assert(read.ok, read.ok ? "" : read.reason);
  return read.recording.history(`actors/${machine.id}`).crashes[0]!;
}

Deno.test("a copied test type-checks, and fails with the error of its crash or says what it lacks", async () => {
  await using cluster = new Cluster();
  const node = await cluster.start({});
  const tests: Record<string, string> = {}, notes: Record<string, string> = {};
  for (const [id, it] of Object.entries(cases)) {
    const before = "before" in it ? it.before : [];
    const crash = await crashOf(cluster, node, it.machine, it.event, before);
    const test = crashTestOf(crash, id);
    tests[id] = test.text!;
    if (test.notes.length > 0) notes[id] = test.notes.join(" ");
  }
  tests.fixed = tests.seats!.replace('"ann"', '"bob"');
  assert.match(tests.quoting!, /^import \* as file .*crashing_machines.ts";$/m);
  assert.doesNotMatch(tests.login! + notes.login, /hunter2/);
  const errors = await runCopiedTests(tests, "--check");
  for (
    const id of [
      ...["seats", "values", "large", "shared", "request", "history"],
      ...["link", "quoting"],
    ]
  ) {
    assert.equal(errors[id], `Error: ${id} is wrong`);
  }
  assert.match(errors.guard!, /Unable to evaluate guard/);
  assert.match(
    errors.service!,
    /Replace fillIn\(\) with a value for context.pool/,
  );
  assert.match(errors.login!, /Replace fillIn.* for context.url/);
  assert.match(errors.provided!, /Export the result of provide\(\)/);
  assert.match(errors.hidden!, /export the machine `hidden`/);
  assert.match(errors.once!, /context \(as it was before the event/);
  assert.match(errors.queue!, /changes its context in place/);
  assert.equal(errors.fixed, undefined);
  assert.deepEqual(Object.keys(notes), ["once", "service", "login"]);
  assert.match(
    notes.login!,
    /url \(a URL that may have a secret\), context.key \(Uint8Array\(2 bytes\), hidden because bytes may be a key\)/,
  );
  assert.match(
    notes.service!,
    /context.pool \(an instance of Pool\), context.retry \(function retry\)/,
  );
});

Deno.test("a test doesn't import the program's main file or what isn't a file, and a context that is too large has none", async () => {
  await using cluster = new Cluster();
  const node = await cluster.start({});
  const testOf = async (
    id: string,
    context: object,
    file: string = Deno.mainModule,
  ) => {
    const fail = (): never => {
      const error = new Error("no");
      error.stack = `Error: no\n    at fail (${file}:1:1)`;
      throw error;
    };
    const machine = createMachine({
      id,
      context,
      on: { go: { actions: fail } },
    });
    return crashTestOf(
      await crashOf(cluster, node, machine, { type: "go" }),
      id,
    );
  };
  const lamp = await testOf("lamp", {});
  assert.match(lamp.notes.join(), /export the machine `lamp`/);
  assert.doesNotMatch(lamp.text!, /^import \* as file/m);
  const inline = await testOf("inline", {}, "data:text/javascript,1//");
  assert.doesNotMatch(inline.text!, /^import \* as file/m);
  assert.deepEqual(await testOf("book", { text: "x".repeat(100_000) }), {
    notes: [
      "There is no test for this crash. Its context or the event is too large to copy.",
    ],
  });
});

Deno.test("a test has no secret, and writing it calls no getter", () => {
  const circle: unknown[] = [];
  circle.push(circle);
  const { code, gaps } = sourceOf({
    context: {
      pin: new Secret("hunter2"),
      url: new URL("https://shop.example/?api_key=hunter2"),
      key: new TextEncoder().encode("hunter2"),
      error: "postgres://app:hunter2@db/shop is down",
      failure: Object.assign(new Error("postgres://app:hunter2@db/shop"), {
        config: { authorization: "hunter2" },
      }),
      encoded: `${"x".repeat(2_000)}{"$":"bytes","is":["Buffer","hunter2"]}`,
      get lazy(): never {
        throw new Error("The getter was called");
      },
      circle,
    },
  })!;
  assert.doesNotMatch(code + gaps, /hunter2|104/);
  assert.deepEqual(
    gaps.map((gap) => gap.replace(/^context\.| .*/g, "")),
    [
      "pin",
      "url",
      "key",
      "error",
      "failure.message",
      "failure",
      "encoded",
      "lazy",
      "circle[0]",
    ],
  );
});

Deno.test("a value that can't be read is a gap, and the rest is copied", () => {
  // Immer revokes its drafts.
  const { proxy: draft, revoke } = Proxy.revocable({}, {});
  revoke();
  const { code, gaps } = sourceOf({ context: { draft, n: 1 } })!;
  assert.deepEqual(gaps, ["context.draft (unreadable)"]);
  assert.match(code, /n: 1/);
});

Deno.test("Rookery's own files count as a library, and a program's folders of the same names don't", () => {
  const isLibrary = (file: string): boolean =>
    stackLine(`run (file://${file}:1:1)`, "file:///rookery/").isLibrary;
  assert(
    ["/rookery/src/keyed/host.ts", "/rookery/actors/root.ts"].every(isLibrary),
  );
  assert(
    !["/app/src/processes/a.ts", "/rookery/src/demo/oven.ts"].some(isLibrary),
  );
});

Deno.test("the lines of a stack have a function, a place, and whether they are of a library", () => {
  const texts = [
    "burnOut (file:///app/demo/oven.ts:47:13)",
    "file:///app/main.ts:3:1",
    "executeAction (file:///app/node_modules/xstate/dist/core.js:9:2)",
    "Array.forEach (<anonymous>)",
  ].map((text) => stackLine(text)).map((line) =>
    `${line.name} ${line.file && placeText(line)} ${line.isLibrary}`
  );
  assert.deepEqual(texts, [
    "burnOut demo/oven.ts:47 false",
    "undefined app/main.ts:3 false",
    "executeAction dist/core.js:9 true",
    "Array.forEach undefined true",
  ]);
});
