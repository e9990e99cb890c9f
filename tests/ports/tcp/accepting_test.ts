import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { httpNetwork } from "../../../src/ports/http/server.ts";
import { realWorld } from "../../../src/ports/real_world.ts";
import { watchAccepting } from "../../../src/ports/tcp/accepting.ts";

Deno.test("a listener of a busy process stays open", async () => {
  const listening = Promise.withResolvers<unknown>();
  const listener = httpNetwork.listen(
    { address: "127.0.0.1", port: 0 },
    {
      listening: listening.resolve,
      failed: listening.reject,
      respond: () => Promise.resolve(new Response()),
    },
  );
  await listening.promise;
  // A probe counts only once this host has reached itself.
  for (let turn = 0; turn < 3; turn++) {
    await new Promise<void>((accepted) => listener.probe(accepted));
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
  let failures = 0;
  {
    using _ = watchAccepting(realWorld(), listener, () => failures++);
    for (let turn = 0; turn < 4; turn++) {
      const next = setImmediate();
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_100);
      await next;
    }
  }
  listener.close();
  await httpNetwork.settled();
  assert.equal(failures, 0);
});
