/**
 * Closes the connections of failed logins in a program's pool. If a function for the password throws, `pg` forgets the client,
 * but leaves its socket open. The server waits a minute for the password, so the store's retries would take all its connections.
 *
 * @module
 */

/** The part of a client of `pg` that is used. */
interface Client {
  /** Missing with `pg-native`, which takes no function for the password. */
  readonly connection?: {
    readonly stream: { destroy(): void };
    once(event: "error", listener: () => void): void;
    removeListener(event: "error", listener: () => void): void;
  };
  once(event: "connect", listener: () => void): void;
}

/** Several stores may share a pool. */
const watched = new WeakSet<object>();

/**
 * Watches each client that `pool` creates from now on, also for the program's own queries. A pool has no event for a failed
 * login, and a full one creates the client long after the request, so this replaces the pool's property `Client`.
 */
export function closeFailedLogins(pool: object): void {
  const { Client } = pool as { Client?: new () => Client };
  // An object that wraps a pool may hide the property.
  if (typeof Client !== "function" || watched.has(pool)) return;
  watched.add(pool);
  const construct: ProxyHandler<typeof Client>["construct"] = (...given) =>
    watchLogin(Reflect.construct(...given));
  Reflect.set(pool, "Client", new Proxy(Client, { construct }));
}

function watchLogin(client: Client): Client {
  const { connection } = client;
  if (!connection) return client;
  // TLS replaces the stream, so it is read only now.
  const close = (): void => connection.stream.destroy();
  connection.once("error", close);
  client.once("connect", () => connection.removeListener("error", close));
  return client;
}
