/**
 * Simulated nodes that save rooms in one store. Each reaches it over a connection of its own, which a test can cut.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import type { Append } from "rookery/durable";
import { connecting } from "../../support/sim_distribution.ts";
import { Nodes, room } from "../rooms.ts";
import {
  failure,
  hidingWriters,
  intercepted,
} from "../../support/store_link.ts";
import { KeepingStore } from "./keeping_store.ts";

export { add, keysUpTo, room } from "../rooms.ts";

export const saved = { store: { everyMs: 1_000 } };

export class SavingNodes extends Nodes {
  readonly store: any = new KeepingStore();
  /** Each batch that has reached the store. */
  readonly batches: (readonly Append[])[] = [];
  /** The nodes whose calls of the store fail. */
  readonly cut = new Set<unknown>();
  /** Unlike PostgreSQL, the store then tells a node of other writers, so a node that is alone rarely polls. */
  tellsOfWriters = false;

  /** Starts a node with the store that hosts nothing. */
  async withStore(settings: object = {}): Promise<any> {
    const own: { node?: unknown } = {};
    const link = intercepted(this.store, (call, method, given) => {
      if (this.cut.has(own.node)) return failure();
      const batch = method === "append" ? given[0] as Append[] : [];
      if (batch.length > 0) this.batches.push(batch);
      return call();
    });
    const store = this.tellsOfWriters ? link : hidingWriters(link);
    return own.node = await this.start({
      ...connecting(),
      ...settings,
      durable: { store },
    });
  }

  /** Starts a node that saves `room`, and waits until it is ready. */
  async saving(
    machine: any = room,
    options: object = {},
    settings?: object,
  ): Promise<any> {
    const node = await this.withStore(settings);
    node.host("room", machine, { ...saved, ...options });
    await this.until(() => node.health().isReady);
    return node;
  }

  ask(node: any, key: string, event: object, options?: object): Promise<any> {
    return this.settle(node.actor("room", key).ask(event, options));
  }

  async contextOf(node: any, key: string): Promise<any> {
    return (await this.settle<any>(node.actor("room", key).snapshot())).context;
  }

  /** The context that the store has. */
  async storedOf(key: string): Promise<any> {
    const row = await this.store.load(`room/${key}`);
    return row && JSON.parse(row.state).machine?.snapshot.context;
  }

  /** Starts keys until one runs on this node, and returns it. */
  async keyOn(node: any): Promise<string> {
    for (let key = 0; key < 100; key++) {
      await this.contextOf(node, `${key}`);
      if (node.keyed.actor("room", `${key}`)) return `${key}`;
    }
    throw new Error(`No key belongs to ${node.name}`);
  }

  /** Cuts a node off from the others and from the store. */
  isolate(node: any): void {
    this.sim.network.partition([[node.name.split("@")[1]]]);
    this.cut.add(node);
  }

  /** The values of the samples that match a pattern. */
  metric(node: any, pattern: string): number[] {
    const samples = new RegExp(`^rookery_keyed_${pattern}\\S* (\\S+)$`, "gm");
    return [...node.meter.text().matchAll(samples)].map((each) => +each[1]);
  }

  get losses(): string[] {
    return this.seen("state_lost").map(({ actor, reason }) =>
      `${actor} ${reason}`
    );
  }
}
