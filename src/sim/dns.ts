/**
 * The DNS of a simulated network. A test adds and removes names, and lets lookups fail.
 *
 * @module
 */
import type { Clock, Dns, DnsAnswer, DnsFailureCode } from "../ports/world.ts";

/** Time until an answer arrives, in ms. */
const answerMs = 1;

/** A simulated DNS, whose records a test sets. All hosts get the same answers. */
export class SimDns implements Dns {
  readonly #clock: Clock;
  readonly #names = new Map<string, readonly string[]>();
  #failure: DnsFailureCode | "silence" | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Sets the addresses to which `name` resolves. An empty list removes the name. */
  setName(name: string, addresses: readonly string[]): void {
    if (addresses.length === 0) this.#names.delete(name);
    else this.#names.set(name, addresses);
  }

  /**
   * Makes all lookups fail with the code `failure`. With `silence`, lookups never get an answer. Pass `null` to make them
   * work again.
   */
  refuseLookups(failure: DnsFailureCode | "silence" | null): void {
    this.#failure = failure;
  }

  /** Returns the first address that `setName` has set for `name`, or undefined if there is none. */
  addressOf(name: string): string | undefined {
    return this.#names.get(name)?.[0];
  }

  /** Looks up SRV records. To create them, call `setName` with host names instead of addresses. */
  hosts(name: string, onAnswer: (answer: DnsAnswer) => void): Disposable {
    return this.lookup(name, onAnswer);
  }

  lookup(name: string, onAnswer: (answer: DnsAnswer) => void): Disposable {
    if (this.#failure === "silence") return { [Symbol.dispose]: () => {} };
    const answer = this.#answer(name, this.#failure);
    const timer = this.#clock.setTimeout(() => onAnswer(answer), answerMs);
    return { [Symbol.dispose]: () => this.#clock.clearTimeout(timer) };
  }

  #answer(name: string, failure: DnsFailureCode | null): DnsAnswer {
    const addresses = this.#names.get(name);
    if (!failure && addresses) return { addresses };
    const refused = failure ?? "name_not_found";
    return { refused, message: `Cannot look up ${name}: ${refused}` };
  }
}
