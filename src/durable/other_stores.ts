/**
 * Finds out whether the hosts of a type use another store than this node, so that they would never read an event in its inbox.
 *
 * @module
 */
import { waitUpTo } from "../ports/wait_up_to.ts";
import type { Clock } from "../ports/world.ts";
import type { DirectoryLinks } from "./directory_links.ts";
import type { Replica } from "./replica.ts";
import type { About } from "./cluster/peers.ts";

/** How long a caller's transaction waits for the leases, in ms. It may hold the only connection that could read them. */
const TRANSACTION_WAIT_MS = 1_000;

/** How long the hosts of a type may take to renew their leases, in ms. */
const CONFIRM_MS = 5_000;

interface Lookup {
  readonly done: Promise<void>;
  /** Whether the store has answered within `TRANSACTION_WAIT_MS`. */
  isTimely?: Promise<boolean>;
}

export class OtherStores {
  readonly #links: DirectoryLinks;
  readonly #clock: Clock;
  /** Those that are under way, by type. Callers share one, so that they keep their order, and many transactions wait only once. */
  readonly #lookups = new Map<string, Lookup>();
  /** The types whose hosts used another store at the latest lookup that the store has answered. */
  readonly #elsewhere = new Set<string>();

  constructor(links: DirectoryLinks, clock: Clock) {
    this.#links = links;
    this.#clock = clock;
  }

  /**
   * Whether a type has connected hosts whose stores work, and none is known to have used the store of this node. Once that was
   * so, it holds until a host uses this store, even while none is connected or the leases can't be read.
   */
  async has(
    type: string,
    replica: Replica,
    isInTransaction: boolean,
  ): Promise<boolean> {
    const { host, lease } = replica;
    const running = this.#lookups.get(type);
    const isClear = host.types.has(type) || lease.isShared(type) ||
      this.#links.takersOf(type).length === 0 && !this.#elsewhere.has(type);
    if (isClear && !running) return false;
    const lookup = running ?? {
      done: this.#read(type, replica).finally(() => this.#lookups.delete(type)),
    };
    this.#lookups.set(type, lookup);
    if (isInTransaction) {
      lookup.isTimely ??= waitUpTo(
        lookup.done,
        TRANSACTION_WAIT_MS,
        this.#clock,
        TRANSACTION_WAIT_MS,
      );
    }
    await (isInTransaction ? lookup.isTimely : lookup.done);
    return this.#elsewhere.has(type) && !isClear;
  }

  async #read(type: string, replica: Replica): Promise<void> {
    let isMissing = await this.#lacksHost(type, replica);
    if (isMissing && !this.#elsewhere.has(type)) {
      // In a failover, the hosts have no lease in any store. So each must first show that it has one.
      isMissing = await this.#links.confirmLeases(type, CONFIRM_MS) &&
        await this.#lacksHost(type, replica);
    }
    if (isMissing) this.#elsewhere.add(type);
    else if (isMissing === false) this.#elsewhere.delete(type);
  }

  /** Whether no host of the type has a lease in this store. Undefined if the store fails. */
  async #lacksHost(
    type: string,
    { access }: Replica,
  ): Promise<boolean | undefined> {
    const nodes = this.#links.hostsOf(type);
    // A host may have started since the latest renewal. No lease has an empty id, so this only reads them.
    const leases = await access.store.renewLease("", "").catch((error) => {
      access.health.failed("lease", error);
      return undefined;
    });
    return leases?.every(({ about }) => {
      const { node, types }: About = JSON.parse(about);
      return !nodes.includes(node) && !types.some(([name]) => name === type);
    });
  }
}
