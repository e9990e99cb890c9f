/**
 * Connected nodes on loopback, each with a store of its choice.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { type Node, type NodeSettings, startNode } from "rookery";
import { copyStore } from "../../src/durable/store/copy/copy_store.ts";
import { parseUrl } from "../../src/durable/store/postgres/postgres_url.ts";
import { freePort } from "../support/free_port.ts";
import { patienceMs } from "../support/netns_process.ts";

/** Options for a call that must succeed on an overloaded machine. */
export const patient = { timeoutMs: patienceMs };

export class StoreCluster implements AsyncDisposable {
  readonly #epmdPort = freePort();
  readonly #nodes: Node[] = [];
  #named = 0;

  /** The settings of a further node. The first one serves EPMD, so it must outlive the others. */
  settings(durable?: NodeSettings["durable"]): NodeSettings {
    return {
      name: `n${this.#named++}@127.0.0.1`,
      topologies: {},
      warnings: false,
      distribution: {
        cookie: "stores",
        epmd_port: this.#epmdPort,
        connect: ["n0@127.0.0.1"],
        down_after_ms: patienceMs,
      },
      ...durable && { durable },
    };
  }

  async start(durable?: NodeSettings["durable"]): Promise<Node> {
    const node = await startNode(this.settings(durable));
    this.#nodes.push(node);
    return node;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const node of this.#nodes.toReversed()) await node.stop();
  }
}

/** Does what `rookery durable copy` does between two PostgreSQL URLs. */
export async function copy(
  from: string,
  to: string,
  schema?: string,
): Promise<void> {
  await copyStore(
    { url: parseUrl(from), schema },
    { url: parseUrl(to), schema },
    { wait: (ms) => sleep(ms), progress() {}, warn: console.warn },
  );
}
