/**
 * Answers the keep-alives of an event stream, with requests, so that a page that is cut off stops being present. Until an
 * answer has got through, the server keeps the page present by itself.
 *
 * @module
 */
import type { Answers, Wanted } from "../protocol/served.ts";
import { clientErrorOf, mayPass } from "./error.ts";
import type { Transport } from "./transport.ts";

/** Time for one attempt at an answer, and the attempts that fit between two keep-alives. */
const ANSWER_MS = 2_000, ATTEMPTS = 2;

export class KeepAlive {
  /** What the next stream announces. */
  answers: Answers = "here";
  readonly #transport: Transport;
  readonly #renew: () => void;

  /** `renew` replaces the stream. */
  constructor(transport: Transport, renew: () => void) {
    this.#transport = transport;
    this.#renew = renew;
  }

  /** Returns a function for the keep-alives of a new stream, which has announced `answers`. */
  of(
    wanted: readonly Wanted[],
    answers: Answers,
    signal: AbortSignal,
  ): (stream: string) => Promise<void> {
    let isExpected = answers === "anywhere", isRefused = false;
    const replace = (next: Answers): void => {
      this.answers = next;
      if (!signal.aborted) this.#renew();
    };
    return async (stream) => {
      if (isRefused) return;
      const subscriptions = wanted.filter(({ log }) => !log).map((
        { type, key },
      ) => ({ type, key }));
      const body = JSON.stringify({ stream, subscriptions });
      for (let left = ATTEMPTS; left > 0 && !signal.aborted; left--) {
        try {
          const { isHere } = await this.#transport.within(
            { timeoutMs: ANSWER_MS, signal },
            async (stop) =>
              await (await this.#transport.post("alive", body, stop)).json(),
          );
          isExpected = true;
          // The stream's server would miss the answers that others get.
          return void (!isHere && answers === "here" && replace("anywhere"));
        } catch (error) {
          isRefused = !isExpected && !mayPass(clientErrorOf(error));
          if (!isExpected) return;
        }
      }
      // On a new stream, the server expects no answers again.
      if (!signal.aborted) replace("here");
    };
  }
}
