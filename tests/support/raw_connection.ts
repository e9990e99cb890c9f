/**
 * A simulated TCP connection to a node, for sending arbitrary bytes and frames.
 *
 * @module
 */
import type { TcpSocket, World } from "../../src/ports/world.ts";
import {
  decodeHandshake,
  encodeHandshake,
  FrameReader,
  HANDSHAKE_BYTES_MAX,
  type HandshakeFrame,
  type HandshakeFrameOf,
} from "../../src/wire/distribution/mod.ts";

export class RawConnection {
  readonly #frames: Uint8Array[] = [];
  readonly #socket: TcpSocket;
  #isOpen = false;
  #isClosed = false;

  /** Connects from a host of the simulation. */
  constructor(world: World, host: string, port: number) {
    const reader = new FrameReader({
      prefixBytes: 2,
      bytesMax: HANDSHAKE_BYTES_MAX,
    });
    this.#socket = world.tcp.connect(
      { host, port },
      {
        opened: () => this.#isOpen = true,
        received: (bytes) => {
          reader.push(bytes);
          let frame;
          while ((frame = reader.next())) this.#frames.push(frame);
        },
        drained: () => {},
        closed: () => this.#isClosed = true,
      },
    );
  }

  get isOpen(): boolean {
    return this.#isOpen && !this.#isClosed;
  }

  /** Whether the other side or the network has closed the connection. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  write(bytes: Uint8Array): void {
    this.#socket.write(bytes);
  }

  /** Sends a frame of the handshake. */
  sendFrame(frame: HandshakeFrame): void {
    this.write(encodeHandshake(frame));
  }

  /** The next received frame, which must have this type; undefined if there is none. */
  receiveFrame<Type extends HandshakeFrame["type"]>(
    type: Type,
  ): HandshakeFrameOf<Type> | undefined {
    const body = this.#frames.shift();
    if (!body) return undefined;
    const decoded = decodeHandshake(type, body);
    if (!decoded.ok) throw new Error(`No ${type}: ${decoded.error.code}`);
    return decoded.value;
  }

  close(): void {
    this.#socket.destroy();
  }
}
