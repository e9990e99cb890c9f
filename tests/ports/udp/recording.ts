/**
 * Sockets that record their events, for the conformance cases. Waiting for an event needs no sleep, on virtual and on
 * real time.
 *
 * @module
 */

import type {
  Endpoint,
  NetworkFailure,
  NetworkFailureCode,
  UdpHandlers,
  UdpNetwork,
  UdpOptions,
  UdpSocket,
} from "../../../src/ports/world.ts";

/** Time limit for an event on the real network, in ms. Only failing cases reach it. */
const PATIENCE_MS = 60_000;

interface BenchParts {
  readonly udp: UdpNetwork;
  /** Address of the host's interface. */
  readonly address: string;
  /** Changes the state of the interface, if the host allows multicast tests. */
  readonly setInterface?: (state: "up" | "down" | "deleted") => Promise<void>;
  /** Moves virtual time forward until `holds()` returns true. Real time needs no help. */
  readonly runUntil?: (holds: () => boolean) => boolean;
}

/** A socket and its recorded events. */
interface Probe {
  readonly socket: UdpSocket;
  /** All events in order: `bound`, `datagram <text>`, `failed <during> <code>`. */
  readonly events: string[];
  readonly failures: NetworkFailure[];
  readonly sources: Endpoint[];
  /** Address and port, once it is bound. */
  local: Endpoint | undefined;
}

/** A host to test. Disposing it closes its sockets. */
export class Bench implements Disposable {
  readonly address: string;
  readonly #parts: BenchParts;
  readonly #open = new Set<UdpSocket>();
  #changed = Promise.withResolvers<void>();

  constructor(parts: BenchParts) {
    this.#parts = parts;
    this.address = parts.address;
  }

  /**
   * Opens a socket, by default on the host's address and a port that the system chooses. `onEvent` is called from
   * within the handlers.
   */
  open(
    options: Partial<UdpOptions> = {},
    onEvent = (_probe: Probe, _what: string) => {},
  ): Probe {
    const probe = {
      events: [] as string[],
      failures: [] as NetworkFailure[],
      sources: [] as Endpoint[],
      local: undefined as Endpoint | undefined,
    };
    const record = (what: string) => {
      probe.events.push(what);
      onEvent(probe as Probe, what);
      this.#changed.resolve();
      this.#changed = Promise.withResolvers();
    };
    const handlers: UdpHandlers = {
      bound(local) {
        probe.local = local;
        record("bound");
      },
      datagram(bytes, from) {
        probe.sources.push(from);
        record(`datagram ${text(bytes)}`);
      },
      failed(failure) {
        probe.failures.push(failure);
        record(`failed ${failure.during} ${failure.code}`);
      },
    };
    const all: UdpOptions = {
      address: this.address,
      port: 0,
      shared: false,
      broadcast: false,
      receiveBytesMax: 2_000,
      ...options,
    };
    const socket = this.#parts.udp.open(all, handlers);
    this.#open.add(socket);
    return Object.assign(probe, { socket });
  }

  /** Opens a socket and waits until it is bound. */
  async bind(
    options: Partial<UdpOptions> = {},
  ): Promise<Probe & { local: Endpoint }> {
    const probe = this.open(options);
    await this.until(probe, "bound");
    return probe as Probe & { local: Endpoint };
  }

  /** Waits until a socket has recorded an event with exactly this text. */
  async until(probe: Probe, what: string): Promise<void> {
    const holds = () => probe.events.includes(what);
    if (this.#parts.runUntil) this.#parts.runUntil(holds);
    else await this.#patiently(holds);
    if (!holds()) {
      throw new Error(
        `Expected "${what}", got only: ${probe.events.join(", ") || "nothing"}`,
      );
    }
  }

  /** Waits until a socket has recorded a failure. */
  async untilFailed(
    probe: Probe,
    during: NetworkFailure["during"],
    code: NetworkFailureCode,
  ) {
    await this.until(probe, `failed ${during} ${code}`);
  }

  async setInterface(state: "up" | "down" | "deleted"): Promise<void> {
    await this.#parts.setInterface!(state);
  }

  async #patiently(holds: () => boolean): Promise<void> {
    const late = Promise.withResolvers<"late">();
    const timer = setTimeout(() => late.resolve("late"), PATIENCE_MS);
    while (!holds()) {
      if (
        await Promise.race([this.#changed.promise, late.promise]) === "late"
      ) break;
    }
    clearTimeout(timer);
  }

  [Symbol.dispose](): void {
    for (const socket of this.#open) socket.close();
  }
}

export function bytes(words: string): Uint8Array {
  return new TextEncoder().encode(words);
}

function text(read: Uint8Array): string {
  return new TextDecoder().decode(read);
}
