/**
 * An event with two attempts under way, of which the server refuses one.
 *
 * @module
 */
import assert from "node:assert/strict";
import { optimistic } from "rookery/client";
import { batches, PlayedServer } from "./played_server.ts";

for (const kind of ["event", "edit"]) {
  Deno.test(`a refused ${kind} doesn't follow its actor into a new epoch, where it would run after later ones`, async () => {
    using server = new PlayedServer(batches);
    await server.meet("first");
    const room = kind === "edit"
      ? optimistic(server.room, () => ({}))
      : server.room;
    const batchesIn = async (ms?: number) =>
      (await server.next(ms)).filter(({ body }) => body.events);
    const outcomes = [1, 2].map(() =>
      room.send({ type: "move" }).catch(({ code }: { code: string }) => code)
    );
    const [first] = await batchesIn();
    first!.write([0, { turn: "early", last: 0 }]);
    const [second] = await batchesIn();
    first!.write([1, { failure: { code: "forbidden", detail: "" } }]);
    await server.next();
    second!.write(0, [1, { turn: "other", epoch: "second" }]);
    assert.equal((await batchesIn(1_000)).length, 0);
    assert.deepEqual(await Promise.all(outcomes), [undefined, "forbidden"]);
  });
}
