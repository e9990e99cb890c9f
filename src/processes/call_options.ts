/**
 * Checks the options of a call to an actor. A database client among them is refused, since the caller believes that the call
 * is a part of its transaction, and the effect would outlive a rollback. Other unknown options only cause a warning: released
 * programs may pass them.
 *
 * @module
 */

/** Shared by the handles of a node. */
export interface OptionWarnings {
  /** Publishes a warning. */
  warn?: (message: string, reason?: string) => void;
}

/** An `id` has no effect on some calls, but those who pass it on for others can't know that. */
const REQUEST_OPTIONS: readonly string[] = ["timeoutMs", "signal", "id"];

/** Each client, pool or transaction of the usual drivers and query builders has one of these. */
const CLIENT_METHODS: readonly string[] = [
  ...["query", "execute", "executeQuery", "prepare", "raw", "unsafe"],
  ...["commit", "commitTransaction", "transaction", "$queryRaw"],
];

/** A function that runs statements has no such method. Only its name tells it from a callback. */
const RUNNER_NAME =
  /^(t|tx|trx|txn|trans\w*|client|conn\w*|db|database|sql|query|run|exec\w*|within)$/i;

/** How many different warnings a node gives. Options may come from other programs, with any number of names. */
const WARNED_MAX = 100;

/** By the function that warns. */
const warned = new WeakMap<object, Set<string>>();

/**
 * @param more The options of this call, besides `timeoutMs` and `signal`.
 * @throws {TypeError} If `options` has a transaction or a database client, or is one.
 */
export function checkOptions(
  options: unknown,
  node: OptionWarnings,
  more?: readonly string[],
): void {
  if (typeof options === "function") throw refusal();
  if (typeof options !== "object" || options === null) return;
  const given = options as Readonly<Record<string, unknown>>;
  const unknown = Object.keys(given).filter((name) =>
    !REQUEST_OPTIONS.includes(name) && !more?.includes(name) &&
    given[name] !== undefined
  );
  const isPlain = Object.getPrototypeOf(given) === Object.prototype;
  if (isPlain && unknown.length === 0) return;
  if (given.transaction !== undefined || isClient(given)) throw refusal();
  const client = unknown.find((name) =>
    isClient(given[name]) ||
    typeof given[name] === "function" && RUNNER_NAME.test(name)
  );
  if (client !== undefined) throw refusal(client);
  for (const name of unknown) {
    const shown = JSON.stringify(name.slice(0, 100));
    warnOnce(
      node,
      `A call to an actor got the unknown option ${shown}, which has no effect. Remove it, or correct its name`,
    );
  }
}

function isClient(value: unknown): boolean {
  const methods: Readonly<Record<string, unknown>> = Object(value);
  return CLIENT_METHODS.some((name) => typeof methods[name] === "function");
}

function refusal(option?: string): TypeError {
  const unused = option === undefined
    ? ""
    : `This call doesn't use the database client in the option ${
      JSON.stringify(option)
    }. `;
  return new TypeError(
    `${unused}Only create and enqueue of a durable actor can join a transaction, given as { transaction }. Use one of them, or make this call after your commit`,
  );
}

/** Publishes a warning, unless the node has already given the same one. */
export function warnOnce({ warn }: OptionWarnings, message: string): void {
  if (!warn) return;
  const messages = warned.get(warn) ?? new Set();
  if (messages.has(message) || messages.size >= WARNED_MAX) return;
  warned.set(warn, messages.add(message));
  warn(message);
}
