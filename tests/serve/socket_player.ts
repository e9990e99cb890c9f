/**
 * A page that writes the messages of its socket itself.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any

/** It watches a room of `room.ts`, and has a request open for its events. */
export async function player(world: any, name: string, key = "1") {
  const got: any[] = [], pingedAtMs: number[] = [];
  const updates: { atMs: number; moves: number }[] = [];
  const page = world.apis[0].accept({
    send(text: string) {
      const message = JSON.parse(text), atMs = world.clock.nowMs();
      const moves = /"moves":(\d+)/.exec(text)?.[1];
      if (moves) updates.push({ atMs, moves: Number(moves) });
      if (typeof message !== "number") return got.push(message);
      pingedAtMs.push(atMs);
      queueMicrotask(() => page.message(text));
    },
    close() {},
  }, new Request("http://localhost/api/socket"));
  const say = (message: unknown) => page.message(JSON.stringify(message));
  const target = { type: "room", key };
  say({ revision: 4 });
  await world.pass(1);
  say([1, "stream", { revision: 4, subscriptions: [target] }]);
  say([2, "events", { ...target, lane: `lane-${name}`, events: [] }]);
  await world.pass(20);
  const [epoch] = got.splice(0).find((each) => each[0] === 1)[1].version;
  updates.length = 0;
  let last = 0;
  const move = (n: number, flags = 0) =>
    say([2, [++last, 0, 0, flags, { type: "move", n }, epoch]]);
  return { got, pingedAtMs, updates, move, close: page.close };
}
