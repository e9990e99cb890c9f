/**
 * The response to a single event whose reply comes late. It begins before that reply, so that the client can send its next
 * event. Unlike a repetition of the call, that costs no round trip, and doesn't run `authorize` again on the changed state.
 *
 * @module
 */
import type { LateResult, Result } from "../protocol/served.ts";
import type { Service } from "./access.ts";
import type { Call, calls } from "./call.ts";
import { jsonText } from "./json.ts";
import { reported } from "./refusal.ts";

/** A reply that comes within this time gets an ordinary response, whose status tells a failure; in ms. */
const PROMPT_MS = 50;

type During = Parameters<Service["report"]>[1] & {
  readonly operation: (typeof calls)[number];
};

/** Makes the call. Resolves to the promise of a body if the response must begin before the call has ended. */
export function resultOrLate(
  service: Service,
  call: Call,
  during: During,
): Promise<Result | { readonly late: Promise<string> }> {
  const { clock } = service;
  let timer: unknown, isOver = false;
  return new Promise((resolve, reject) => {
    const begin = (): void => {
      const late = result.then(jsonText).catch((error) => {
        const { failure } = reported(service, error, during);
        return JSON.stringify({ failure } satisfies LateResult);
      });
      resolve({ late });
    };
    call.onOwed = (): void => {
      if (!isOver) timer ??= clock.setTimeout(begin, PROMPT_MS);
    };
    const result = call[during.operation]().finally(() => {
      isOver = true;
      clock.clearTimeout(timer);
    });
    result.then(resolve, reject);
  });
}
