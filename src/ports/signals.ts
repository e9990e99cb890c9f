/**
 * Signals that control a node: stop (SIGINT, SIGTERM), read the settings file again (SIGHUP), print its state
 * (SIGUSR2).
 *
 * @module
 */
import { constants } from "node:os";
import process from "node:process";

export type OperatorSignal = "SIGINT" | "SIGTERM" | "SIGHUP" | "SIGUSR2";

/**
 * Calls a handler when its signal arrives. Returns a function that removes the handlers.
 * It ignores a signal that the platform lacks, as Windows lacks SIGUSR2.
 */
export function listenToSignals(
  handlers: { readonly [signal in OperatorSignal]?: () => void },
): () => void {
  const all = Object.entries(handlers) as [OperatorSignal, () => void][];
  const known = all.filter(([signal]) => signal in constants.signals);
  for (const [signal, handle] of known) process.on(signal, handle);
  return () => {
    for (const [signal, handle] of known) process.off(signal, handle);
  };
}
