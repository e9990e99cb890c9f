// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import {
  Lanes,
  LANES_MAX,
  type Step,
  Try,
} from "../../src/protocol/messaging/lanes.ts";
import { Receipts } from "../../src/protocol/messaging/keyed_receipts.ts";
import { Peer } from "../../src/protocol/messaging/peer.ts";
import { numbers, room } from "./room.ts";
import { begun } from "../keyed/begun.ts";

/** The answers that nodes send each other during `work`. */
async function answersIn(work: () => Promise<unknown>): Promise<string[]> {
  const { post } = Peer.prototype, texts: string[] = [];
  Peer.prototype.post = function (text) {
    // A copied snapshot never leaves its node.
    if (typeof text === "string") texts.push(text);
    post.call(this, text);
  };
  await work().finally(() => Peer.prototype.post = post);
  return texts;
}

Deno.test("between nodes, a send brings no state, an ask takes one round trip, and updates are differences", async () => {
  await using world = await room({}, { presence: undefined }, true);
  const page = world.page(), event = { type: "move", n: 1 }, { sim } = world;
  await sim.settle(world.own.ask({ type: "add", text: "ballast" }));
  const withState = (texts: string[]) =>
    texts.map((text) => text.includes("ballast"));
  assert.deepEqual(
    withState(await answersIn(() => sim.settle(page.send(event)))),
    [false],
  );
  assert.deepEqual(
    withState(await answersIn(() => sim.settle(page.ask(event)))),
    [true],
  );
  page.subscribe({});
  // The server of a quiet room asks again in this time.
  await world.pass(70_000);
  const { texts } = page.getSnapshot();
  const answers = await answersIn(() =>
    sim.settle(page.send(event)).then(() => world.pass(100))
  );
  assert.deepEqual(withState(answers), [false, false]);
  assert.deepEqual(
    [page.getSnapshot().moves, page.getSnapshot().texts === texts],
    [3, true],
  );
});

for (const isFar of [false, true]) {
  Deno.test(`changes beside fields that JSON lacks reach the right fields of a page (far: ${isFar})`, async () => {
    const view = ({ context }: any) => ({ player: context.texts[0] });
    await using world = await room({}, { view }, isFar);
    const page = world.page();
    const player = { goal: undefined, since: new Date(0), x: 1, y: 2 };
    world.own.send({ type: "add", text: player });
    page.subscribe({});
    await world.pass(1_000);
    world.own.send({ type: "change", fields: { x: 3, y: 4 } });
    await world.pass(100);
    assert.deepEqual(page.getSnapshot().player, {
      since: "1970-01-01T00:00:00.000Z",
      x: 3,
      y: 4,
    });
  });
}

Deno.test("a server shares the mirror of an actor on its own node, so that no text is made of the state", async () => {
  await using world = await room({}, { presence: undefined });
  const page = world.page();
  page.subscribe({});
  await world.pass(1_000);
  const answers = await answersIn(() => {
    world.own.send({ type: "add", text: "ballast" });
    return world.pass(100);
  });
  assert.deepEqual(page.getSnapshot().texts, ["ballast"]);
  assert.match(answers.join(), /\{"mirror":"[^"]+"\}/);
  assert.doesNotMatch(answers.join(), /ballast/);
});

for (const batches of [false, true]) {
  Deno.test(`a page's ask follows its reply to the next host, and is uncertain if that stays behind (batches: ${batches})`, async () => {
    await using world = await room({ batches }, {}, true);
    const [first, second] = [world.page(), world.page()], { sim } = world;
    await sim.settle(Promise.all([first.snapshot(), second.snapshot()]));
    const kept = first.ask({ type: "keep" });
    const lost = second.ask({ type: "search" }).catch((
      error: any,
    ) => [error.code, error.isUncertain]);
    await world.pass(100);
    await world.addHost();
    await sim.settle(world.nodes[1]!.stop());
    world.own.send({ type: "cancel" });
    assert.deepEqual(await sim.settle(Promise.all([kept, lost])), [
      "cancelled",
      ["unavailable", true],
    ]);
  });
}

Deno.test("with batches, the death of a host leaves even a page's first event uncertain", async () => {
  await using world = await room({ batches: true }, {}, true);
  await world.addHost();
  const asked = world.page().ask({ type: "search" }).catch((
    error: any,
  ) => [error.code, error.isUncertain]);
  await world.pass(100);
  world.sim.network.partition([["10.0.0.1"], ["10.0.0.2", "10.0.0.3"]]);
  assert.deepEqual(await world.sim.settle(asked), ["unavailable", true]);
  assert.deepEqual(world.paths, ["ask"]);
  world.sim.network.heal();
});

const stepOf = (
  lane: string,
  n: number,
  attempt: number = Try.FIRST,
): Step => [lane, null, n, 0, n, attempt, 0];

Deno.test("what an actor keeps of a page doesn't grow with its events", () => {
  const receipts = new Receipts(), sizes = [];
  for (let n = 1_000; n < 3_000; n++) {
    const request = begun(receipts, `${n}`);
    const end = receipts.lanes.begin(
      stepOf("page", n),
      `${n}`,
      "move",
      request,
    );
    receipts.end(request, [3, "7"], 0);
    end([3, "7"]);
    sizes.push(JSON.stringify(receipts.packed()).length);
  }
  assert.deepEqual([...new Set(sizes)], [sizes[0]]);
  assert.deepEqual(
    new Receipts(receipts.packed()).lanes.find(
      stepOf("page", 2_999, Try.AGAIN),
      "move",
    ),
    [3, "7"],
  );
});

Deno.test("an actor that has forgotten a page doesn't take its repetition for a new event", () => {
  const lanes = new Lanes({ hasForgotten: false, all: [] }, () => {});
  for (const n of numbers(LANES_MAX + 1)) {
    lanes.begin(stepOf(`${n}`, 1), "id", "move", {} as never)("snapshot");
  }
  const steps = [
    stepOf("0", 1, Try.AGAIN),
    stepOf("1", 1, Try.AGAIN),
    stepOf("0", 2),
  ];
  assert.deepEqual(steps.map((step) => lanes.find(step, "move")), [
    { turn: "forgotten" },
    "snapshot",
    undefined,
  ]);
});
