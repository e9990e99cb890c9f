import { setImmediate } from "node:timers/promises";

/** Lets the event loop run long enough to move dozens of megabytes between its own sockets, however busy the host is. */
export async function manyTurns(): Promise<void> {
  for (let turn = 0; turn < 3_000; turn++) await setImmediate();
}
