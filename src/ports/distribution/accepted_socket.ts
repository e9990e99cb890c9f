/**
 * An accepted connection on its way from the listener to the actor that will own it.
 *
 * The actor must claim it in the step in which it receives it. Otherwise, the listener closes it. So no socket is left
 * without an owner if an actor crashes in between.
 *
 * @module
 */
import type { TcpAcceptedHandlers, TcpSocket } from "../tcp/world.ts";

export class AcceptedSocket {
  readonly #socket: TcpSocket;
  #owner: TcpAcceptedHandlers | undefined;

  constructor(socket: TcpSocket) {
    this.#socket = socket;
  }

  /** Undefined until it is claimed. */
  get owner(): TcpAcceptedHandlers | undefined {
    return this.#owner;
  }

  /**
   * Makes `owner` receive the socket's events from now on.
   *
   * @throws {Error} If the connection has an owner.
   */
  claim(owner: TcpAcceptedHandlers): TcpSocket {
    if (this.#owner) throw new Error("This connection has an owner already");
    this.#owner = owner;
    return this.#socket;
  }
}
