/**
 * Reaches the actors of `rookery/serve` from browsers and serverless functions, with nothing but `fetch`. The guide is
 * docs/guides/browser.md.
 *
 * @module
 */
import { RemoteActor } from "./actor.ts";
import { Connection } from "./connection.ts";
import { Transport } from "./transport.ts";
import type { Client, ConnectOptions, UnknownApi } from "./types.ts";

export { ClientError, type ClientErrorCode } from "./error.ts";
export type { ServedErrorCode } from "../protocol/served.ts";
export type {
  Client,
  ClientActor,
  ClientObserver,
  ClientSnapshot,
  ConnectionState,
  ConnectOptions,
  Contract,
  Json,
  Observable,
  SendOptions,
  UnknownApi,
  WaitOptions,
} from "./types.ts";

/**
 * Returns a client for the handler at this URL. It makes no request until you call an actor or subscribe to one. `Api` is
 * the type of what `serve` returns.
 */
export function connect<
  Api extends { readonly contracts?: unknown } = UnknownApi,
>(
  url: string | URL,
  options: ConnectOptions = {},
): Client<NonNullable<Api["contracts"]>> {
  const transport = new Transport(String(url), options);
  const connection = new Connection(transport);
  const actors = new Map<string, WeakRef<RemoteActor>>();
  let sweepAt = 0;
  return {
    connection,
    actor(type: string, ...[key]: readonly unknown[]): never {
      if (key !== undefined && typeof key !== "string") {
        throw new TypeError(
          `Invalid key for ${type}: it must be a string. Convert it with String(key)`,
        );
      }
      if (actors.size > sweepAt) {
        for (const [id, known] of actors) if (!known.deref()) actors.delete(id);
        sweepAt = 2 * actors.size;
      }
      const id = JSON.stringify([type, key]);
      let actor = actors.get(id)?.deref();
      if (!actor) {
        actor = new RemoteActor({ type, key }, transport, connection);
        actors.set(id, new WeakRef(actor));
      }
      return actor as never;
    },
    reconnect(): void {
      transport.login++;
      for (const actor of actors.values()) actor.deref()?.doubt();
      connection.renew();
    },
    close(): void {
      transport.close();
      connection.renew();
    },
  };
}
