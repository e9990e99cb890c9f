/**
 * The rules of `Frame.messages`: each event that an actor of the viewed subtree receives is counted once, or as dropped.
 * A count names the real sender and receiver, or in a large family an ancestor of them. Nothing else is counted.
 */
import assert from "node:assert/strict";
import { createMachine, fromTransition } from "xstate";
import { record } from "../../../src/inspector/mod.ts";
import { readRecording } from "../../../src/inspector/page/timeline/recording_file.ts";
import type { Frame } from "../../../src/inspector/watch/frame.ts";
import {
  childrenMax,
  countsMax,
  countsPerReceiverMax,
  SubtreeMessages,
} from "../../../src/inspector/watch/messages.ts";
import {
  type ChildSpec,
  effect,
  sessionIdOf,
  supervisor,
} from "../../../src/otp/mod.ts";
import { Secret } from "../../../src/wire/secret.ts";
import { SeededRandom } from "../../../src/sim/random.ts";
import { isFullRun } from "../../support/sim_scenario.ts";
import {
  frameOf,
  type Inspected,
  inspected,
  type TestViewer,
} from "./viewers.ts";

/** Passes on the event within a `pass`. */
const relay = createMachine({
  on: {
    pass: {
      // deno-lint-ignore no-explicit-any
      actions: effect(({ event, outbox }: any) =>
        outbox.sendTo(event.to, event.event)
      ),
    },
  },
});

function relays(count: number): ChildSpec[] {
  return Array.from({ length: count }, (_, at) => ({
    id: `r${at}`,
    logic: relay,
  }));
}

function branch(id: string, children: readonly ChildSpec[]): ChildSpec {
  return { id, logic: supervisor({ id, strategy: "rest_for_one", children }) };
}

const twoBranches = [branch("left", relays(2)), branch("right", relays(2))];

function pass(app: Inspected, from: string, to: string, event: object): void {
  app.at(from).send({ type: "pass", to: app.at(to), event });
}

function viewTree(app: Inspected, top?: string): TestViewer {
  const viewer = app.connect();
  const selected = top ? app.idAt(top) : sessionIdOf(app.tree.root);
  viewer.viewing.configure({ selected, messages: true });
  return viewer;
}

/** The counts with paths, such as `left/r0 left/r1 ping 2`, and `-` for no sender. */
function linesOf(frames: readonly Frame[]): string[] {
  const paths = new Map<string | undefined, string>();
  for (const { id, parent, name } of frames.flatMap(({ all = [] }) => all)) {
    paths.set(id, parent ? `${paths.get(parent)}/${name}` : "");
  }
  const path = (id?: string) => paths.get(id)?.slice(1) ?? "-";
  return frames.flatMap(({ messages }) => messages?.counts ?? [])
    .map(({ from, to, type, count }) =>
      `${path(from)} ${path(to)} ${type} ${count}`
    ).sort();
}

Deno.test("the rows of supervisors, and only those, have a strategy", async () => {
  using app = inspected([branch("left", relays(1))]);
  const { all } = await frameOf(app.hub.open());
  assert.deepEqual(
    all!.map(({ strategy }) => strategy),
    ["one_for_one", "rest_for_one", undefined],
  );
});

Deno.test("each viewer gets the counts of its own subtree, and only if it asks for them", async () => {
  using app = inspected(twoBranches);
  const [whole, left, leftToo] = [undefined, "left", "left"]
    .map((top) => viewTree(app, top)) as [TestViewer, TestViewer, TestViewer];
  const chart = app.connect();
  chart.viewing.configure({ selected: app.idAt("left") });
  pass(app, "left/r0", "left/r1", { type: "ping" });
  pass(app, "left/r0", "left/r1", { type: "ping" });
  pass(app, "right/r0", "left/r1", { type: "ping" });
  pass(app, "left/r0", "right/r1", { type: "pong" });
  await app.pass(500);
  assert.deepEqual(linesOf(whole.take()), [
    "- left/r0 pass 3",
    "- right/r0 pass 1",
    "left/r0 left/r1 ping 2",
    "left/r0 right/r1 pong 1",
    "right/r0 left/r1 ping 1",
  ]);
  for (const viewer of [left, leftToo]) {
    assert.deepEqual(linesOf(viewer.take()), [
      "- left/r0 pass 3",
      "- left/r1 ping 1",
      "left/r0 left/r1 ping 2",
    ]);
  }
  assert.deepEqual(linesOf(chart.take()), []);
  await app.pass(500);
  assert.deepEqual(whole.take(), [], "an idle tree causes no frames");
});

Deno.test("a node counts only while someone views a tree", async () => {
  const { count } = SubtreeMessages.prototype;
  let counted = 0;
  SubtreeMessages.prototype.count = () => void counted++;
  try {
    using app = inspected(twoBranches);
    const countsNow = () => {
      counted = 0;
      app.at("left/r0").send({ type: "ping" });
      return counted;
    };
    app.connect().viewing.configure({ selected: app.idAt("left") });
    assert.equal(countsNow(), 0);
    const [first, second] = [viewTree(app), viewTree(app)];
    assert.equal(countsNow(), 1, "viewers of one tree share the work");
    first.viewing.configure({ messages: false });
    assert.equal(countsNow(), 1);
    second.viewing.close();
    await second.over;
    assert.equal(countsNow(), 0);
  } finally {
    SubtreeMessages.prototype.count = count;
  }
});

Deno.test("counts have no payload, no secret in place of a type, and nothing of the inspector's own actor", async () => {
  using app = inspected(twoBranches, { ownPath: "right/r0" });
  const viewer = viewTree(app);
  const secret = new Secret("hunter2");
  pass(app, "left/r0", "left/r1", { type: "login", password: "hunter2" });
  pass(app, "right/r0", "left/r1", { type: "reply" });
  app.at("right/r1").send({ type: "x".repeat(5_000) });
  await app.pass(100);
  const frames = viewer.take();
  assert.deepEqual(linesOf(frames), [
    "- left/r0 pass 1",
    `- right/r1 ${"x".repeat(200)} 1`,
    "left/r0 left/r1 login 1",
  ]);
  assert(!JSON.stringify(frames).includes("hunter2"));

  using other = inspected([{ id: "any", logic: fromTransition(() => 0, 0) }]);
  const second = viewTree(other);
  other.at("any").send({ type: secret });
  await other.pass(100);
  assert.deepEqual(linesOf(second.take()), ["- any event without a type 1"]);
});

Deno.test("neither a large family nor an actor with many types hides the messages of others", async () => {
  using app = inspected([branch("many", relays(200)), ...twoBranches]);
  const viewer = viewTree(app);
  await app.pass(100);
  for (let at = 0; at < 200; at++) {
    app.at(`many/r${at}`).send({ type: "tick" });
  }
  for (let at = 0; at < 1_000; at++) {
    app.at("right/r0").send({ type: `type${at}` });
  }
  pass(app, "left/r0", "left/r1", { type: "ping" });
  await app.pass(100);
  const frames = viewer.take(), lines = linesOf(frames);
  assert(lines.includes("left/r0 left/r1 ping 1"));
  assert(lines.includes(`- many tick ${200 - childrenMax}`));
  assert.equal(frames.at(-1)!.messages!.dropped, 1_000 - countsPerReceiverMax);

  app.at("many/r199").send({ type: "tick" });
  await app.pass(100);
  assert.deepEqual(viewer.take().at(-1)!.messages, {
    counts: [{ to: app.idAt("many/r199"), type: "tick", count: 1 }],
  }, "each frame has new limits");
});

Deno.test("in random traffic, a fast and a slow viewer get bounded counts that add up", async () => {
  for (let seed = 1; seed <= (isFullRun ? 30 : 3); seed++) {
    const random = new SeededRandom(seed);
    const below = (end: number) => Math.floor(random.next() * end);
    const sizes = [1 + below(5), 1 + below(60), 1 + below(60)];
    using app = inspected(sizes.map((n, at) => branch(`b${at}`, relays(n))));
    const paths = sizes.flatMap((n, at) =>
      relays(n).map(({ id }) => `b${at}/${id}`)
    );
    const fast = viewTree(app), slow = app.hub.open();
    slow.configure(fast.viewing.chosen);
    const first = await frameOf(slow);
    const types = [1, 3, 300][seed % 3]!, sent: string[][] = [];
    for (let flush = 0; flush < 5; flush++) {
      for (let left = below(400); left >= 0; left--) {
        const [from, to] = [0, 1].map(() => paths[below(paths.length)]!);
        const type = `t${below(types)}`;
        pass(app, from!, to!, { type });
        sent.push(["-", from!, "pass"], [from!, to!, type]);
      }
      await app.pass(100);
    }
    const last = frameOf(slow);
    await app.pass(100);
    for (const frames of [fast.take(), [first, await last]]) {
      let total = 0;
      for (const { messages } of frames) {
        assert((messages?.counts.length ?? 0) <= countsMax, `seed ${seed}`);
        total += messages?.dropped ?? 0;
      }
      for (const line of linesOf(frames)) {
        const [from, to, type, count] = line.split(" ");
        const real = sent.filter((one) =>
          one[2] === type && isWithin(one[0]!, from!) && isWithin(one[1]!, to!)
        );
        assert(Number(count) <= real.length, `seed ${seed}: ${line}`);
        total += Number(count);
      }
      assert.equal(total, sent.length, `seed ${seed}`);
    }
  }
});

function isWithin(path: string, top: string): boolean {
  return path === top || path.startsWith(`${top}/`);
}

Deno.test("a recording keeps strategies and counts, and a file with wrong ones is refused", () => {
  using app = inspected(twoBranches);
  using recorder = record(app.tree.root);
  pass(app, "left/r0", "right/r1", { type: "ping" });
  const text = recorder.text(), read = readRecording(text);
  assert(read.ok);
  const frames = [...read.recording.export()];
  assert.equal(frames[0]!.all![0]!.strategy, "one_for_one");
  assert.deepEqual(linesOf(frames), [
    "- left/r0 pass 1",
    "left/r0 right/r1 ping 1",
  ]);
  for (const field of ["strategy", "counts", "count"]) {
    const wrong = text.replace(`"${field}":`, `"${field}":null,"was":`);
    const refused = readRecording(wrong);
    assert.match(refused.ok ? "" : refused.reason, RegExp(`${field} is not`));
  }
});
