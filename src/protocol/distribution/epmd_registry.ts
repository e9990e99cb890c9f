/**
 * The nodes registered with this one, which serves EPMD because no other program on this host does.
 *
 * @module
 */
import type { EpmdRequest } from "../../wire/distribution/epmd.ts";
import type { EpmdAnswer } from "../../wire/distribution/epmd_answers.ts";
import type { EpmdNode } from "../../wire/distribution/epmd_node.ts";

export type { EpmdAnswer, EpmdNode, EpmdRequest };

/** Limit of registered nodes: many times what a host runs. */
export const registrationsMax = 1_024;

/** The supported versions of the distribution protocol: the handshake of OTP 23. */
export const distributionVersions = { highest: 6, lowest: 5 } as const;

/** Registered nodes by name. Changes in place. */
export class EpmdRegistry {
  readonly #nodes = new Map<string, EpmdNode>();
  /** The registered name of each connection. */
  readonly #names = new Map<string, string>();
  readonly #erlangClients = new Set<string>();

  /** Whether nodes are registered that can't serve EPMD themselves. */
  get hasErlangNodes(): boolean {
    return this.#erlangClients.size > 0;
  }

  /** Answers a request from the connection `client`. A new registration gets the number `creation`. */
  answer(client: string, request: EpmdRequest, creation: number): EpmdAnswer {
    switch (request.type) {
      case "alive": {
        const { type: _, epmdAddress, ...node } = request;
        const result = this.register(client, node) ? 0 : 1;
        // Only Rookery nodes send an address.
        if (result === 0 && !epmdAddress) this.#erlangClients.add(client);
        return { type: "alive", result, creation };
      }
      case "port_please": {
        const node = this.#nodes.get(request.name);
        return node ? { type: "port", ...node } : { type: "not_found" };
      }
      case "names": {
        const entries = [...this.#nodes.values()]
          .map(({ name, port }) => ({ name, port }));
        return { type: "names", entries };
      }
    }
  }

  /** Registers a node until `client` disconnects. Returns whether its name was free. */
  register(client: string, node: EpmdNode): boolean {
    const isRefused = this.#nodes.has(node.name) || this.#names.has(client) ||
      this.#nodes.size >= registrationsMax;
    if (isRefused) return false;
    this.#nodes.set(node.name, node);
    this.#names.set(client, node.name);
    return true;
  }

  /** Ends the registration of a client that disconnected. */
  left(client: string): void {
    const name = this.#names.get(client);
    if (name === undefined) return;
    this.#names.delete(client);
    this.#erlangClients.delete(client);
    this.#nodes.delete(name);
  }

  clear(): void {
    this.#nodes.clear();
    this.#names.clear();
    this.#erlangClients.clear();
  }
}
