/**
 * One durable actor on a simulated node, for what has no counterpart in plain XState.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any -- the machines' types are not the subject
import { type Node, startNode } from "rookery";
import { type HostOptions, MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { createMachine } from "xstate";
import {
  checkStored,
  type TypeReport,
} from "../../src/durable/operate/stored_check.ts";
import { hostedType } from "../../src/durable/actor/hosted_type.ts";

/** A machine that enters the state `busy` on `go`. */
export function job(busy: object, actors: any = {}, others: object = {}): any {
  return createMachine(
    {
      id: "job",
      context: {},
      initial: "idle",
      states: { idle: { on: { go: "busy" } }, busy, done: {}, failed: {} },
      ...others,
    },
    { actors },
  );
}

export class Site implements AsyncDisposable {
  readonly sim = simulation({ seed: 1 });
  /** The reasons of `actor_crashed`. */
  readonly crashes: string[] = [];
  store = new MemoryStore();
  key = "1";
  node!: Node;

  /** Replaces the node. */
  async deploy(
    machine: any,
    options: Pick<HostOptions, "migrate"> = {},
  ): Promise<void> {
    await this.stop();
    const settings = {
      topologies: {},
      warnings: false,
      drain_ms: 0,
      durable: { store: this.store },
    };
    this.node = await this.sim.settle(
      startNode(settings, this.sim.host("10.0.0.1")),
    );
    this.node.events.subscribe((event) => {
      if (event.type === "actor_crashed") this.crashes.push(event.reason);
    });
    this.node.host("job", machine, options);
  }

  async begin(machine: any): Promise<void> {
    await this.deploy(machine);
    await this.ask("go");
  }

  ask(type: string): Promise<any> {
    return this.sim.settle(this.node.actor("job", this.key).ask({ type }));
  }

  retry(): Promise<unknown> {
    return this.sim.settle(this.node.actor("job", this.key).retry());
  }

  /** The snapshot after so much time. */
  async after(ms: number): Promise<any> {
    await this.sim.advanceAsync(ms);
    return await this.sim.settle(this.node.actor("job", this.key).snapshot());
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.sim.clock.setTimeout(resolve, ms));
  }

  check(machine: any, wakes = false): Promise<TypeReport> {
    return checkStored(
      this.store,
      "job",
      hostedType("job", machine),
      wakes ? this.sim.clock.wallMs() : undefined,
    );
  }

  async stop(): Promise<void> {
    if (this.node) await this.sim.settle(this.node.stop());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
