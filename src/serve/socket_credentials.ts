/**
 * Keeps the credentials of a socket current. Its client sends new headers when it is asked; cookies change only with a
 * new socket, so the session drains if they no longer identify its user.
 *
 * @module
 */
import { inTime } from "../ports/in_time.ts";
import type { Credentials } from "./access.ts";
import { Refusal } from "./refusal.ts";
import type { Session } from "./session.ts";

/** After a refresh that has brought the same headers, refusals cause no other for this time, in ms. */
const QUIET_MS = 1_000;

/** The part of `reauthorizeMs` for which a reauthorization waits for headers. A revoked user could withhold them. */
const PATIENCE_PART = 1 / 30;

export class SocketCredentials implements Credentials {
  generation = 0;
  isRevoked = false;
  readonly #session: Session;
  readonly #requestWith: (headers: unknown) => Request;
  readonly #askClient: (() => void) | undefined;
  /** The latest headers, and those of the login; as JSON. */
  #latest: string;
  #applied: string;
  /** The latest generation that `identify` has confirmed. */
  #confirmed = 0;
  /** Set while the client owes its headers. */
  #asked: PromiseWithResolvers<void> | undefined;
  #refreshing: Promise<void> | undefined;
  #identifying: Promise<void> | undefined;
  #quietUntilMs = -Infinity;

  /** A client without headers is never asked for them. */
  constructor(
    session: Session,
    headers: unknown,
    requestWith: (headers: unknown) => Request,
    askClient: () => void,
  ) {
    this.#session = session;
    this.#requestWith = requestWith;
    this.#askClient = headers === undefined ? undefined : askClient;
    this.#latest = this.#applied = JSON.stringify(headers ?? null);
  }

  /** @throws {Refusal} If the client wasn't asked. */
  receive(headers: unknown): void {
    if (!this.#asked) throw new Refusal("invalid");
    this.#latest = JSON.stringify(headers ?? null);
    this.generation++;
    this.#asked.resolve();
    this.#asked = undefined;
  }

  async refresh(generation: number): Promise<void> {
    const { clock } = this.#session.service;
    if (this.isRevoked) throw postponed();
    while (this.#confirmed <= generation) {
      // No wait would bring other credentials.
      if (!this.#askClient && clock.nowMs() < this.#quietUntilMs) return;
      await (this.#refreshing ??= this.#refresh().finally(() =>
        this.#refreshing = undefined
      ));
    }
  }

  /** For the regular reauthorization. It rejects if the session is revoked. */
  async renew(): Promise<void> {
    await this.#fetch(
      this.#session.service.limits.reauthorizeMs * PATIENCE_PART,
    );
    await this.#identify();
  }

  close(): void {
    this.#asked?.resolve();
  }

  async #refresh(): Promise<void> {
    const { allowances, clock, limits } = this.#session.service;
    const before = this.#applied;
    await allowances.until(this.#quietUntilMs);
    const startMs = clock.nowMs();
    if (!await this.#fetch(limits.stallMs)) throw postponed();
    await this.#identify();
    if (this.#applied === before) this.#quietUntilMs = startMs + QUIET_MS;
  }

  /** Resolves to whether it has the client's current headers. */
  async #fetch(withinMs: number): Promise<boolean> {
    if (!this.#askClient || this.#session.state === "closed") {
      this.generation++;
      return true;
    }
    const isAsked = this.#asked !== undefined;
    const { promise } = this.#asked ??= Promise.withResolvers();
    if (!isAsked) this.#askClient();
    const { clock } = this.#session.service;
    return await inTime(clock, withinMs, promise.then(() => true), () => false);
  }

  /** One after the other, so that older headers never replace newer ones. After a failure, all later calls fail. */
  #identify(): Promise<void> {
    const next = (): Promise<void> => this.#confirm();
    return this.#identifying = this.#identifying?.then(next) ?? next();
  }

  async #confirm(): Promise<void> {
    const session = this.#session, { login } = session;
    const { generation } = this, headers = this.#latest;
    if (session.state === "closed") throw postponed();
    try {
      await login.identify(
        headers === this.#applied
          ? login.request
          : this.#requestWith(JSON.parse(headers)),
      );
    } catch (error) {
      this.isRevoked = true;
      session.report(error);
      session.revoke();
      throw postponed();
    }
    this.#applied = headers;
    this.#confirmed = generation;
  }
}

function postponed(): Refusal {
  return new Refusal("unavailable", "The socket has no current credentials")
    .with({ isPostponed: true });
}
