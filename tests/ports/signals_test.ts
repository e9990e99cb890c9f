import assert from "node:assert/strict";
import process from "node:process";
import {
  listenToSignals,
  type OperatorSignal,
} from "../../src/ports/signals.ts";
import { patienceMs } from "../support/node_process.ts";
import { needsSignals } from "../support/system.ts";

Deno.test({
  name: "signals call their handlers until the listener is removed",
  ignore: needsSignals(),
}, async () => {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  // A signal listener doesn't keep Deno's event loop running.
  const late = setTimeout(
    () => reject(new Error("SIGUSR2 never came")),
    patienceMs,
  );
  const end = listenToSignals({ SIGUSR2: resolve, SIGHUP: () => {} });
  Deno.kill(Deno.pid, "SIGUSR2");
  await promise;
  clearTimeout(late);
  end();
  end();
});

Deno.test("a signal that the platform lacks is ignored", () => {
  const handlers = { SIGLACKING: () => {} } as {
    readonly [signal in OperatorSignal]?: () => void;
  };
  const end = listenToSignals(handlers);
  assert.equal(process.listenerCount("SIGLACKING"), 0);
  end();
});
