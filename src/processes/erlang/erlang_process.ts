/**
 * A typed handle for an Erlang or Elixir process.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any -- src/api/erlang_events.ts has the types
import type { EventObject } from "xstate";
import type { AskOptions } from "../../api/actors.ts";
import type { RemoteActor } from "../../api/erlang.ts";
import type { ErlangProcess } from "../../api/erlang_events.ts";
import type { EventTerms } from "../../protocol/erlang/event_terms.ts";
import { format } from "../../wire/etf/mod.ts";
import { untilAborted } from "../../ports/in_time.ts";

export class ErlangProcessHandle implements ErlangProcess<any> {
  readonly #process: RemoteActor;
  readonly #events: EventTerms;

  constructor(process: RemoteActor, events: EventTerms) {
    this.#process = process;
    this.#events = events;
  }

  get address(): RemoteActor["address"] {
    return this.#process.address;
  }

  async ask(
    event: EventObject,
    { timeoutMs, signal }: AskOptions = {},
  ): Promise<any> {
    signal?.throwIfAborted();
    const request = this.#events.write(event);
    const options = timeoutMs === undefined ? {} : { timeoutMs };
    const call = this.#process.call(request, options);
    // The other process can't be told of an abort, as in Erlang.
    const answer = await (signal ? untilAborted(call, signal) : call);
    const type = this.#events.replyTo(event.type);
    if (!type) return answer;
    const value = type.read(answer);
    if (value !== undefined) return value;
    const { address } = this.#process;
    const who = "name" in address ? address.name : format(address);
    throw new TypeError(
      `${who} on ${address.node} answered ${JSON.stringify(event.type)} with ${
        format(answer)
      }, which is not of type ${type.name}`,
    );
  }

  cast(event: EventObject): boolean {
    return this.#process.cast(this.#events.write(event));
  }

  send(event: EventObject): boolean {
    return this.#process.send(this.#events.write(event));
  }
}
