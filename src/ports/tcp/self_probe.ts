/**
 * Connects a listener to itself, to check that it still accepts connections.
 *
 * In Deno, once a process has run out of file descriptors, listeners of node:net and node:http never accept again
 * and emit no error. Only binding again helps.
 *
 * @module
 */

import { connect, type Server, type Socket } from "node:net";
import { isPermitted } from "../permissions.ts";
import type { Endpoint } from "../world.ts";
import { endpointText } from "../../wire/endpoint_text.ts";

/** Addresses at which this host has reached itself. Where a firewall prevents that, a probe proves nothing. */
const reached = new Set<string>();

/** The probes of one listener, one at a time. */
export class SelfProbe implements Disposable {
  #host = "";
  #accepted: (() => void) | undefined;
  /** The client end of the probe, until the listener has accepted it. */
  #socket: Socket | undefined;
  /** Accepted connections that may be the probe, until its port is known. */
  readonly #undecided: (() => void)[] = [];

  /** Calls `accepted` once `server` has accepted any connection, or if probing is impossible. */
  start(server: Server | undefined, accepted: () => void): void {
    this[Symbol.dispose]();
    const local = server?.address() as Endpoint | null | undefined;
    if (!local) return;
    const { port } = local;
    const host = hereOf(local.address);
    const where = endpointText(host, port);
    const isAllowed = !isClusterWorker() &&
      isPermitted({ name: "net", host: where });
    if (!isAllowed || !reached.has(host)) queueMicrotask(accepted);
    if (!isAllowed) return;
    this.#host = host;
    this.#accepted = accepted;
    const decide = () => {
      for (const next of this.#undecided.splice(0)) next();
    };
    this.#socket = connect({ host, port })
      .on("connect", decide)
      .on("error", () => {})
      .on("close", decide);
  }

  /** Sorts an accepted connection: closes the probe, and calls `others` for any other one. */
  sort(socket: Socket, others: () => void): void {
    this.#accepted?.();
    this.#accepted = undefined;
    const own = this.#socket;
    const { remoteAddress, remotePort } = socket;
    // Other hosts never wait for the probe, which may take long if a firewall drops it.
    // On Linux, a connection to 127.0.0.2 comes from 127.0.0.1.
    const isHere = remoteAddress === this.#host ||
      remoteAddress === "127.0.0.1";
    if (!own || !isHere) return others();
    const next = () => {
      if (socket.destroyed) return;
      if (own.localPort !== remotePort) return others();
      reached.add(this.#host);
      socket.destroy();
      this[Symbol.dispose]();
    };
    if (!own.connecting) return next();
    // Nothing else listens for errors yet, and an unhandled one would end the process.
    socket.on("error", () => {});
    this.#undecided.push(next);
  }

  [Symbol.dispose](): void {
    this.#socket?.destroy();
    this.#socket = undefined;
  }
}

/** Workers may share a port, so another one could get the probe. Only a forked process has `send`. */
function isClusterWorker(): boolean {
  const { process } = globalThis;
  return process?.send !== undefined && isPermitted({ name: "env" }) &&
    Reflect.get(process.getBuiltinModule("node:cluster"), "isWorker");
}

/** The address at which this host reaches a listener. */
function hereOf(address: string): string {
  if (address === "0.0.0.0") return "127.0.0.1";
  return address === "::" ? "::1" : address;
}
