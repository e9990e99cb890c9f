import assert from "node:assert/strict";
import { Socket } from "node:net";
import { whenTlsMayWrite } from "../../../src/ports/tcp/last_write.ts";
import { afterMicrotasks } from "../../../src/ports/async_context.ts";

// Otherwise, two slow callbacks in a row would make a node on Node count as down.
Deno.test("after a long silence, a write with TLS waits for no confirmation", async () => {
  const socket = new Socket().on("error", () => {});
  let isWritten = false;
  whenTlsMayWrite(socket, 2_000, () => isWritten = true);
  await new Promise<void>(afterMicrotasks);
  socket.destroy();
  assert(isWritten);
});
