/**
 * How sessions open, refresh their credentials and drain. The test plays the client.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { identify, openSocket, post, target } from "./raw_client.ts";
import { room } from "./room.ts";
import { drawn, watchSessions } from "./session_chart.ts";

const stream = { revision: 4, subscriptions: [target] };

Deno.test("sessions make exactly the transitions of their chart", async () => {
  using watch = watchSessions();
  await using world = await room({ socket: true, identify });
  const silent = await openSocket(world, "ann", { hello: undefined });
  await openSocket(world, "");
  (await openSocket(world, "ann")).leave();
  const response = await post(world, "ann", "stream", stream);
  world.apis[0].close();
  await response.text();
  assert(silent.isClosed);
  assert.deepEqual(watch.made, drawn);
});

Deno.test("an event stream ends when it has another user, as a socket does", async () => {
  let user = "ann";
  await using world = await room({
    identify: () => user,
    limits: { reauthorizeMs: 1_000 },
  }, {
    view: (_: unknown, { caller }: any) => ({ caller }),
  });
  const response = await world.post("stream", stream);
  user = "bob";
  assert.deepEqual(
    (await world.sim.settle(response.text())).match(/"ann"|"bob"/g),
    ['"ann"'],
  );
});
