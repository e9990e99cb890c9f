/**
 * What a server writes to an event stream, and what is left when the stream ends. The test plays the page.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { numbers, room } from "./room.ts";

const target = { type: "room", key: "1" };

/** Opens a stream, and reads its updates as they come. */
async function follow(world: any, more: object = {}) {
  const body = { revision: 4, subscriptions: [target], ...more };
  const response = await world.post("stream", body);
  const reader = response.body.getReader();
  const page = {
    status: response.status,
    updates: [] as any[],
    hasEnded: false,
    leave: () => reader.cancel(),
  };
  const read = ({ done, value }: any) => {
    page.hasEnded = done;
    if (done) return;
    const [, json] = new TextDecoder().decode(value).match(/^data: (.*)/) ?? [];
    if (json) page.updates.push(JSON.parse(json));
    reader.read().then(read);
  };
  reader.read().then(read);
  await world.pass(1);
  return page;
}

const tell = (
  world: any,
  event: object,
  ms = 60,
) => (world.own.send(event), world.pass(ms));

Deno.test("a change is a short update, and makes one for a step without a change needless", async () => {
  await using world = await room(
    {},
    { presence: undefined, view: ({ context: { moves } }: any) => ({ moves }) },
  );
  const { updates } = await follow(world);
  await tell(world, { type: "add", text: "not in the view" });
  await tell(world, { type: "move" }, 1_000);
  assert.deepEqual(updates.slice(1).map((each) => each.slice(0, 2)), [[0, 2]]);
});

Deno.test("a view that stays small gets patches, however much they add up to", async () => {
  await using world = await room(
    {},
    { view: ({ context }: any) => ({ last: context.texts.at(-1) }) },
  );
  const { updates } = await follow(world);
  for (const letter of "abcde") {
    await tell(world, { type: "add", text: letter.repeat(300_000) });
  }
  assert.equal(updates.filter(({ snapshot }) => snapshot).length, 1);
  assert.deepEqual(
    updates.flatMap(({ joined }) => joined ?? []),
    Array(5).fill("patch"),
  );
  assert.match(updates.at(-2).chunk, /eee/);
});

Deno.test("an actor that changes faster than authorize runs is still shown", async () => {
  await using world: any = await room(
    {},
    {
      presence: undefined,
      authorize: ({ snapshot }: any) =>
        snapshot().then(() => world.sleep(100)).then(() => true),
    },
  );
  const { updates } = await follow(world);
  for (const _ of numbers(20)) await tell(world, { type: "move" }, 50);
  assert.ok(updates.length >= 8, `${updates.length}`);
});

Deno.test("a page that promises answers and gives none leaves, although it is authorized again and again", async () => {
  await using world = await room({ limits: { reauthorizeMs: 1_000 } });
  await follow(world, { answers: "anywhere" });
  await world.pass(100);
  assert.deepEqual(world.present, ["ann"]);
  await world.pass(15_000);
  assert.deepEqual(world.present, []);
});

Deno.test("a page that leaves while it is authorized again doesn't become present", async () => {
  let isMember = false;
  await using world: any = await room(
    { limits: { reauthorizeMs: 1_000 } },
    {
      authorize: () => world.sleep(100).then(() => true),
      presence: () => isMember ? "ann" : undefined,
    },
  );
  const page = await follow(world);
  await world.pass(1_050);
  isMember = true;
  await page.leave();
  await world.pass(1_000);
  assert.deepEqual(world.present, []);
});

Deno.test("an error of authorize isn't reported once the page has left", async () => {
  await using world: any = await room(
    {},
    {
      authorize: () => world.sleep(100).then(() => assert.fail("too late")),
      view: { snapshot: () => ({}), logs: { chat: (text: string) => text } },
    },
  );
  const subscriptions = [target, { ...target, log: { name: "chat" } }];
  await (await follow(world, { subscriptions })).leave();
  await world.pass(200);
  assert.deepEqual(world.errors, []);
});

Deno.test("a stream whose user has logged out ends, and isn't identified again", async () => {
  let calls = 0;
  await using world = await room({
    identify: () => ++calls === 1 && "ann",
    limits: { reauthorizeMs: 1_000 },
  });
  const page = await follow(world);
  await world.pass(5_000);
  assert.deepEqual([page.hasEnded, calls], [true, 2]);
});

Deno.test("each stream that ends makes room for one more of its user", async () => {
  await using world = await room({
    identify: () => "ann",
    limits: { streamsPerCaller: 2 },
  });
  const [first] = [await follow(world), await follow(world)];
  await first.leave();
  const more = [await follow(world), await follow(world)];
  assert.deepEqual(more.map(({ status }) => status), [200, 429]);
});

Deno.test("streams end when the store of their node fails, so that pages try another server", async () => {
  await using world = await room();
  const page = await follow(world), { events } = world.nodes[0] as any;
  events.publish({ type: "store_failed", atMs: 0, reason: "as ordered" });
  await world.pass(1);
  assert.equal(page.hasEnded, true);
});

Deno.test("a silent page is present again as soon as its server hears it, which needs no other node", async () => {
  await using world = await room();
  const { updates } = await follow(world, { answers: "anywhere" });
  await world.pass(15_100);
  assert.deepEqual(world.present, []);
  const stream = updates.find((each) => typeof each === "string");
  const answer = await world.post("alive", { stream, subscriptions: [] });
  await world.pass(10);
  assert.deepEqual(
    [await answer.json(), world.present],
    [{ isHere: true }, [
      "ann",
    ]],
  );
});
