/**
 * Answers the keep-alives of an event stream with requests, so that the server notices when the page is cut off. The server
 * expects answers only once one has got through, since middleware may refuse them all.
 *
 * @module
 */
import type { Answers, Wanted } from "../protocol/served.ts";
import { clientErrorOf, mayPass } from "./error.ts";
import { ANSWER_MS, LATE_MS } from "./limits.ts";
import type { Receiver } from "./socket.ts";
import type { Transport } from "./transport.ts";

/**
 * Returns a function for all that arrives on a new stream, whose request has announced `answers`. It calls `replace` if the
 * client needs another stream.
 */
export function keepAliveOf(
  transport: Transport,
  wanted: readonly Wanted[],
  answers: Answers,
  signal: AbortSignal,
  replace: (answers?: Answers) => void,
): Receiver {
  const subscriptions = answers === "here"
    ? undefined
    : wanted.filter(({ log }) => !log).map(({ type, key }) => ({
      type,
      key,
    }));
  /** How many answers in a row may still fail before the server would take the page for dead. */
  let spare = subscriptions ? 0 : Infinity, isRefused = false;
  let stream: string, dueMs = Infinity;
  const answer = async (): Promise<void> => {
    const body = JSON.stringify({ stream, subscriptions });
    try {
      const { isHere } = await transport.platform.within(
        { timeoutMs: ANSWER_MS, signal },
        (stop) => transport.post<{ isHere: boolean }>("alive", body, stop),
      );
      if (subscriptions || signal.aborted) return;
      if (isHere) spare = 1;
      else replace("anywhere");
    } catch (error) {
      isRefused = spare === Infinity && !mayPass(clientErrorOf(error));
      if (spare-- <= 0 && !signal.aborted) replace();
    }
  };
  return (message) => {
    const nowMs = transport.platform.clock.nowMs();
    if (typeof message === "string") stream = message;
    else if (nowMs < dueMs) return;
    dueMs = nowMs + LATE_MS;
    if (!isRefused) void answer();
  };
}
