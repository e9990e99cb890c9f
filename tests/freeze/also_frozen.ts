/**
 * Repeats the trials of durable and saved actors with the option `freeze`.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { AnyStateMachine } from "xstate";
import { Replica } from "../../src/durable/replica.ts";
import { NodeByKey } from "../../src/hosting/by_key.ts";
import { Dice } from "../keyed/moves_trial/dice.ts";
import {
  isFullRun,
  scenario,
  seedOf,
  type Seeds,
} from "../support/sim_scenario.ts";
import { replaced } from "./replaced.ts";

type Trial = (seed: number) => Promise<void>;

/**
 * Registers a scenario, and the same with `freeze` and half as many seeds. A full run has all of the latter, and an ordinary
 * run one in eight.
 */
export function alsoFrozen(
  name: string,
  trial: Trial,
  seeds: Seeds = {},
): void {
  scenario(name, trial, seeds);
  if (!isFullRun && seedOf(name) % 8 > 0) return;
  const fewer = seeds.count ? { count: Math.ceil(seeds.count / 2) } : {};
  scenario(`${name}, with freeze`, (seed) => runFrozen(trial, seed), fewer);
}

/** With an even seed, all hosts have the option. With an odd one, half of them do, as during a deployment. */
async function runFrozen(trial: Trial, seed: number): Promise<void> {
  const isEverywhere = seed % 2 === 0, { chance } = new Dice(`freeze ${seed}`);
  const freezes = () => isEverywhere || chance(0.5);
  const { host } = NodeByKey.prototype, { add } = Replica.prototype;
  using padding = new Padding();
  const frozenHost: typeof host = function (
    this: NodeByKey,
    name,
    machine,
    options,
  ) {
    padding.addTo(machine);
    host.call(this, name, machine, { ...options, freeze: freezes() });
  };
  // The durable models have no node, and add their types to a replica.
  const frozenAdd: typeof add = function (this: Replica, name, type) {
    if (type.freeze !== undefined) return add.call(this, name, type);
    padding.addTo(type.machine);
    add.call(this, name, { ...type, freeze: freezes() });
  };
  using _hosts = replaced(
    [NodeByKey.prototype, "host", frozenHost],
    [Replica.prototype, "add", frozenAdd],
  );
  await trial(seed);
  if (isEverywhere) assert.ok(padding.isFrozen, "The option had no effect");
}

/** Adds a list to the contexts of machines, because only the text of large parts is reused. */
class Padding implements Disposable {
  readonly #changes = new Map<object, Disposable>();
  readonly #lists: object[] = [];

  get isFrozen(): boolean {
    return this.#lists.some(Object.isFrozen);
  }

  addTo({ config }: AnyStateMachine): void {
    if (this.#changes.has(config)) return;
    const { context } = config;
    const padded = (given: unknown): object => {
      const frozenRows = [0, 1, 2].map((id) => ({ id, text: "x".repeat(400) }));
      this.#lists.push(frozenRows);
      const own = typeof context === "function" ? context(given) : context;
      return { ...own, frozenRows };
    };
    this.#changes.set(config, replaced([config, "context", padded]));
  }

  [Symbol.dispose](): void {
    for (const change of this.#changes.values()) change[Symbol.dispose]();
  }
}
