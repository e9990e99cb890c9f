import assert from "node:assert/strict";
import { sendAtExit } from "../../src/overlays/exit.ts";

Deno.test("an exception that may be handled sends the events, but only an exit acknowledges and changes the route", () => {
  const log: string[] = [], output = { isExiting: false };
  const receiver = { acknowledgeAll: () => log.push("acknowledged") };
  let step!: (mayGoOn?: boolean) => void;
  const world = {
    clock: { nowMs: () => 0 },
    atExit: (given: typeof step) => void (step = given),
  };
  sendAtExit(
    world as never,
    { output, receiver } as never,
    () => log.push("sent"),
  );
  step(true);
  assert.deepEqual([log.splice(0), output], [["sent"], { isExiting: false }]);
  step();
  assert.deepEqual([log, output.isExiting], [["acknowledged", "sent"], true]);
});
