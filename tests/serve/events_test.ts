/**
 * What a server answers to a request to `events`, and to other requests that no client of Rookery makes.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { serve } from "rookery/serve";
import { add, Nodes, room as counter } from "../keyed/rooms.ts";
import { room } from "./room.ts";
import { deposit, served } from "./world.ts";

const head = { type: "room", key: "1", lane: "first-lane" };

/** An entry that follows the one before it. */
const entry = (n: number, event: object, epoch = "") => [
  n,
  Math.min(1, n - 1),
  n - 1,
  0,
  event,
  epoch,
];
const move = (n: number, epoch: string) => entry(n, { type: "move", n }, epoch);

const answersIn = (text: string) =>
  Array.from(text.matchAll(/^data: (.*)/gm), ([, json]) => JSON.parse(json!));

async function withEpoch(changes?: object) {
  const world = await room({ batches: true }, changes);
  const { version } = await (await world.post("snapshot", head)).json();

  /** Resolves to the answers, or to undefined unless the response has ended in that time. */
  async function answersTo(events: unknown[], withinMs = 1) {
    let answers: any[] | undefined;
    const request = new Request("http://localhost/api/events", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ ...head, events }),
    });
    world.apis[0](request).then((response: Response) => response.text())
      .then((text: string) => answers = answersIn(text));
    await world.pass(withinMs);
    return answers;
  }

  return Object.assign(world, { epoch: version[0] as string, answersTo });
}

Deno.test("a response ends as soon as all its events are answered, also if there are none", async () => {
  await using world = await withEpoch();
  const events = [1, 2].map((n) => move(n, world.epoch));
  assert.deepEqual(await world.answersTo(events), [0, 1]);
  assert.deepEqual(await world.answersTo([]), []);
});

Deno.test("an event that is refused doesn't hold up the one behind it", async () => {
  await using world = await withEpoch();
  const { epoch } = world, forbidden = entry(2, { type: "add" }, epoch);
  await world.answersTo([move(1, epoch), forbidden, move(3, epoch)], 100);
  assert.deepEqual(world.taken, [1, 3]);
});

Deno.test("an entry that is no whole list is malformed", async () => {
  await using world = await withEpoch();
  for (const wrong of [null, [1, 0, 0, 0]]) {
    const response = await world.post("events", { ...head, events: [wrong] });
    assert.equal(response.status, 400);
  }
});

Deno.test("the events of a page that has left are still passed on, without an error", async () => {
  await using world: any = await withEpoch({
    authorize: ({ event }: any) => !event || world.sleep(100).then(() => true),
  });
  const events = [1, 2].map((n) => move(n, world.epoch));
  await (await world.post("events", { ...head, events })).body.cancel();
  await world.pass(300);
  assert.deepEqual([world.taken, world.errors], [[1, 2], []]);
});

Deno.test("a durable actor doesn't get an event before the one that it follows", async () => {
  await using world = await served({ batches: true });
  const response = await world.post("events", {
    lane: head.lane,
    events: [entry(2, deposit)],
  });
  assert.deepEqual(answersIn(await world.settle(response.text())), [
    [0, { turn: "early", last: 0 }],
  ]);
});

Deno.test("an event that waits for the first host isn't taken for one of a durable actor", async () => {
  await using all = new Nodes();
  const node = await all.start({}), { clock } = all.sim;
  const exposed = { events: ["add"], authorize: () => true, view: () => ({}) };
  const api = serve(node, { room: exposed } as any, { clock, batches: true });
  const answered = api(
    new Request("http://localhost/api/events", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ ...head, events: [entry(1, add, "earlier")] }),
    }),
  ).then((response) => response.text());
  await all.pass(100);
  node.host("room", counter, { store: false });
  assert.equal(answersIn(await all.settle(answered))[0][1].turn, "other");
});

Deno.test("log needs a name, and create an object if authorize adds to it", async () => {
  await using world = await served({}, { create: true });
  const log = await world.post("log");
  const create = await world.post("create", { key: "2", input: "text" });
  assert.deepEqual([log.status, create.status], [400, 400]);
});

Deno.test("an answer to a keep-alive may name actors without presence, and such that have no host now", async () => {
  await using world = await room({}, {}, true);
  await world.sim.settle(world.nodes[1]!.stop());
  const subscriptions = [{ type: "unknown" }, { type: "room", key: "1" }];
  const response = await world.post("alive", {
    stream: "no.where",
    subscriptions,
  });
  await world.pass(10_000);
  assert.deepEqual([response.status, world.errors], [200, []]);
});
