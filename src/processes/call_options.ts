/**
 * Checks the options of a call to an actor. A database client among them is refused, since the caller believes that the call
 * is a part of its transaction, and the effect would outlive a rollback. So is any other unknown option.
 *
 * @module
 */
import type { AskOptions } from "../api/actors.ts";
import { refuseUnknownOptions } from "../otp/options.ts";

/** A step of a workflow may pass its arguments on as options. A call that has no use for one of them ignores it. */
const STEP_ARGUMENTS: readonly string[] = ["id", "attempt"];

/** Each client, pool or transaction of the usual drivers and query builders has one of these. */
const CLIENT_METHODS: readonly string[] = [
  ...["query", "execute", "executeQuery", "prepare", "raw", "unsafe"],
  ...["commit", "commitTransaction", "transaction", "$queryRaw"],
];

/**
 * @param more The options of this call, besides `timeoutMs` and `signal`.
 * @throws {TypeError} If `options` has an unknown option, a transaction or a database client, or is one.
 */
export function checkOptions(
  options: unknown,
  more: readonly string[] = [],
): void {
  if (typeof options === "function") throw refusal();
  if (typeof options !== "object" || options === null) return;
  const given = options as Readonly<Record<string, unknown>>;
  const unknown = Object.keys(given).filter((name) =>
    name !== "timeoutMs" && name !== "signal" &&
    !STEP_ARGUMENTS.includes(name) && !more.includes(name) &&
    given[name] !== undefined
  );
  const isPlain = Object.getPrototypeOf(given) === Object.prototype;
  if (isPlain && unknown.length === 0) return;
  if (given.transaction !== undefined || isClient(given)) throw refusal();
  const client = unknown.find((name) => isClient(given[name]));
  if (client !== undefined) throw refusal(client);
  const others = Object.fromEntries(unknown.map((name) => [name, given[name]]));
  refuseUnknownOptions("A call to an actor", others, [
    "timeoutMs",
    "signal",
    ...more,
  ]);
}

/**
 * Checks the options of a call that waits, and returns its time limit.
 *
 * @throws If an option is invalid, or the signal has aborted.
 */
export function timeLimitOf(
  options: AskOptions | undefined,
  defaultMs: number,
): number {
  checkOptions(options);
  const { timeoutMs = defaultMs, signal } = options ?? {};
  if (!(timeoutMs >= 0)) throw new RangeError(`Cannot wait ${timeoutMs} ms`);
  signal?.throwIfAborted();
  return timeoutMs;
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
