/**
 * Follows the actors of the distribution for the beacons: a node announces itself only while others can connect to it.
 *
 * @module
 */
import type { AnyMachineSnapshot } from "xstate";
import type { Reach } from "../../actors/topology/beacon.ts";
import type { AnyRef } from "../otp/mod.ts";
import type { ResolvedDistribution } from "../protocol/distribution/settings.ts";

export class DistributionReach implements Reach {
  /** The actors that other nodes need in order to connect, by their paths, and whether each is ready. */
  readonly #isReady = new Map([["distribution/listener", false]]);
  readonly #changed: () => void;

  /** `changed` is called after each change of `isReachable`. */
  constructor(
    { erl_epmd_port }: ResolvedDistribution,
    changed: () => void,
  ) {
    if (erl_epmd_port === undefined) {
      this.#isReady.set("distribution/epmd", false);
    }
    this.#changed = changed;
  }

  get isReachable(): boolean {
    return this.#isReady.values().every((isReady) => isReady);
  }

  /** Handles the start of an actor of the distribution. */
  started(ref: AnyRef, path: string): void {
    if (!this.#isReady.has(path)) return;
    this.#set(path, false);
    ref.subscribe({
      next: (state: AnyMachineSnapshot) =>
        this.#set(path, state.hasTag("healthy")),
      // Its supervisor reports the crash.
      error: () => this.#set(path, false),
    });
  }

  #set(path: string, isReady: boolean): void {
    const wasReachable = this.isReachable;
    this.#isReady.set(path, isReady);
    if (this.isReachable !== wasReachable) this.#changed();
  }
}
