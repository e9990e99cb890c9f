/**
 * Replicas for tests of one function from `fromSteps`.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Node } from "rookery";
import {
  type DurableStore,
  fromSteps,
  type StepsArguments,
  type WorkPolicy,
} from "rookery/durable";
import { assign, setup } from "xstate";
import { STEPS_PREFIX } from "../../src/durable/format/logs.ts";
import { Replicas } from "./replicas.ts";

type Steps = (given: StepsArguments<unknown>) => Promise<unknown>;

/** Hosts a function as `ship`, and in a machine with `onError` as `order`. */
export class Shop extends Replicas {
  /** The names of the steps that have run, once for each attempt. */
  readonly ran: string[] = [];
  /** Steps that throw. */
  readonly failing = new Set<string>();
  readonly logic;

  constructor(steps: Steps) {
    super();
    this.logic = fromSteps(steps);
  }

  async open(policy: WorkPolicy = {}, store?: DurableStore) {
    const node = await this.start(store), work = { ship: policy };
    const order = setup({ actors: { ship: this.logic } }).createMachine({
      context: { error: undefined as unknown },
      initial: "shipping",
      states: {
        shipping: {
          on: { cancel: "idle" },
          invoke: {
            src: "ship",
            input: 1,
            onDone: "idle",
            onError: {
              target: "idle",
              actions: assign({ error: ({ event }) => event.error }),
            },
          },
        },
        idle: { on: { again: "shipping" } },
      },
    });
    node.host("ship", this.logic, { work });
    node.host("order", order, { work });
    return node;
  }

  /** Work for a step that takes so long, and returns its name. */
  work(name: string, ms = 10) {
    return async () => {
      this.ran.push(name);
      await new Promise<void>((done) => this.sim.clock.setTimeout(done, ms));
      if (this.failing.has(name)) throw new RangeError(`${name} failed`);
      return name;
    };
  }

  async create(node: Node, type = "ship", ms = 0) {
    const actor = node.actor(type, "1");
    await this.sim.settle(actor.create({ to: "Oslo" }));
    await this.sim.advanceAsync(ms);
    return actor;
  }

  /** Resolves to the number of stored outcomes of the work that runs now, whenever it is called. */
  async outcomes(id: string) {
    const { bookkeeping } = JSON.parse((await this.store.load(id))!.state);
    const name = STEPS_PREFIX + bookkeeping.steps[0];
    const query = { id, name, after: 0, before: 99, tail: 99, limit: 99 };
    return async () => (await this.store.readLogs([query]))[0]!.bodies.length;
  }

  /** Lets the function fail, mends all steps, and retries. Returns the steps that run then. */
  async retried(...failing: string[]) {
    for (const name of failing) this.failing.add(name);
    const ship = await this.create(
      await this.open({ attempts: 1 }),
      "ship",
      1_000,
    );
    const { status, value } = (await this.store.counts("ship"))[0]!;
    assert(status === "parked" || value === "failed", `${status} ${value}`);
    this.failing.clear();
    this.ran.length = 0;
    await this.sim.settle(ship.retry());
    await this.sim.advanceAsync(1_000);
    return this.ran.join();
  }
}
