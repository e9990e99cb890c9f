// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { numbers, room } from "./room.ts";

const BYTES_PER_MS = 20;

/** A room whose view takes 20 s to reach a page. */
async function slowRoom(options: object) {
  const world = await room(options);
  world.network = async (path, pass) => {
    const response = await pass();
    if (path !== "stream") return response;
    const link = new TransformStream<Uint8Array>({
      async transform(chunk, to) {
        for (let at = 0; at < chunk.length; at += 4_000) {
          const part = chunk.slice(at, at + 4_000);
          await world.sleep(part.length / BYTES_PER_MS);
          to.enqueue(part);
        }
      },
    });
    return new Response(response.body!.pipeThrough(link), response);
  };
  const text = "x".repeat(20_000 * BYTES_PER_MS);
  await world.sim.settle(world.own.ask({ type: "add", text }));
  return world;
}

Deno.test("a page whose keep-alives wait behind a large view keeps its stream, and stays present", async () => {
  await using world = await slowRoom({});
  const page = world.page();
  page.subscribe({});
  for (const _ of numbers(30)) {
    await world.pass(1_000);
    assert.deepEqual(world.present, ["ann"]);
  }
  assert.equal(page.getSnapshot().texts.length, 1);
  assert.equal(world.paths.filter((path) => path === "stream").length, 1);
  assert.ok(world.paths.length < 12, `${world.paths}`);
});

Deno.test("a page keeps its stream while a busy server takes seconds for each answer", async () => {
  await using world = await room();
  world.page().subscribe({});
  await world.pass(1_000);
  world.network = (_, pass) => world.sleep(4_000).then(pass);
  for (const _ of numbers(30)) {
    await world.pass(1_000);
    assert.deepEqual(world.present, ["ann"]);
  }
  assert.equal(world.paths.filter((path) => path === "stream").length, 1);
});

Deno.test("a page goes back to requests if its view takes too long on a socket", async () => {
  await using world = await slowRoom({ socket: true });
  const page: any = world.page({
    WebSocket: world.socketClass((text) => text.length / BYTES_PER_MS),
  });
  page.subscribe({});
  await world.pass(80_000);
  assert.equal(page.getSnapshot()?.texts.length, 1);
});
