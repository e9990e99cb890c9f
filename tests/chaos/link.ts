/**
 * A replica's way to PostgreSQL on loopback, with faults.
 *
 * @module
 */
import { once } from "node:events";
import net from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "./random.ts";

/**
 * - `cut` closes all connections, and refuses new ones.
 * - `hole`: connections stay open, but never pass another byte, as after a fail-over or a lost NAT entry.
 * - `lose` closes connections between some writes and their answers.
 */
export type LinkFault = "cut" | "hole" | "lose";

interface Connection {
  isInHole: boolean;
  losesAnswer: boolean;
  close(): void;
}

const writes = /durable_append|COMMIT|UPDATE \S*durable_ledger/;

export class Link implements AsyncDisposable {
  /** Added to each round trip. */
  delayMs = 0;
  lostAnswers = 0;
  #fault: LinkFault | undefined;
  readonly #connections = new Set<Connection>();
  readonly #server = net.createServer(
    { noDelay: true },
    (socket) => this.#accept(socket),
  );
  readonly #target: number;
  readonly #random: Random;

  constructor(target: number, random: Random) {
    this.#target = target;
    this.#random = random;
  }

  /** Resolves to its port. */
  async listen(): Promise<number> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    return (this.#server.address() as net.AddressInfo).port;
  }

  async suffer(fault: LinkFault, ms: number): Promise<void> {
    this.#fault = fault;
    for (const connection of this.#connections) {
      if (fault === "cut") connection.close();
      if (fault === "hole") connection.isInHole = true;
    }
    await sleep(ms);
    this.#fault = undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const connection of this.#connections) connection.close();
    await once(this.#server.close(), "close");
  }

  #accept(replica: net.Socket): void {
    if (this.#fault === "cut") return void replica.destroy();
    const server = net.connect({
      host: "127.0.0.1",
      port: this.#target,
      noDelay: true,
    });
    const connection: Connection = {
      isInHole: this.#fault === "hole",
      losesAnswer: false,
      close: () => {
        replica.destroy();
        server.destroy();
        this.#connections.delete(connection);
      },
    };
    this.#connections.add(connection);
    // `close` follows each error.
    for (const socket of [replica, server]) socket.on("error", () => {});

    const toServer = this.#delayed(), toReplica = this.#delayed();
    replica.on("close", () => toServer(connection.close));
    server.on(
      "close",
      () => connection.isInHole || toReplica(connection.close),
    );
    replica.on("data", (data) => {
      if (connection.isInHole) return;
      connection.losesAnswer ||= this.#fault === "lose" &&
        writes.test(String(data)) && this.#random.next() < 0.3;
      toServer(() => server.write(data));
    });
    server.on("data", (data) => {
      if (connection.isInHole) return;
      if (!connection.losesAnswer) return toReplica(() => replica.write(data));
      this.lostAnswers++;
      connection.close();
    });
  }

  /** Returns a function that runs actions in order, each half a round trip later. */
  #delayed(): (action: () => void) => void {
    let latest = Promise.resolve();
    return (action) => {
      const arrival = this.delayMs > 0 ? sleep(this.delayMs / 2) : undefined;
      latest = latest.then(() => arrival).then(action);
    };
  }
}
