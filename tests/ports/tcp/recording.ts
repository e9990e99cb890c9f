/**
 * Records the events of connections and listeners for the TCP conformance suite, and waits for them without sleeping,
 * in virtual or real time.
 *
 * @module
 */

import type {
  Endpoint,
  TcpConnectOptions,
  TcpFailure,
  TcpListener,
  TcpListenOptions,
  TcpNetwork,
  TcpSocket,
} from "../../../src/ports/world.ts";

/** How long to wait on the real network before a case fails. */
const PATIENCE_MS = 60_000;

/** The networks of two hosts, or of one that connects to itself. */
interface TcpBenchParts {
  readonly client: TcpNetwork;
  readonly server: TcpNetwork;
  readonly address: string;
  /** Advances virtual time until a condition holds. Omitted for real time. */
  readonly runUntil?: (holds: () => boolean) => boolean;
}

/** One side of a connection, and its events. */
export interface TcpProbe {
  readonly socket: TcpSocket;
  /**
   * In order: `opened` or `accepted`, `drained`, `closed`, `closed <during> <code>`, and one `received` for several in
   * a row.
   */
  readonly events: string[];
  readonly chunks: Uint8Array[];
  readonly failures: TcpFailure[];
  readonly bytesReceived: number;
  readonly local: Endpoint | undefined;
  readonly remote: Endpoint | undefined;
}

/** A listener and its events. */
interface ListenProbe {
  readonly listener: TcpListener;
  /** `listening`, `failed <during> <code>`. */
  readonly events: string[];
  readonly failures: TcpFailure[];
  readonly accepted: TcpProbe[];
  readonly local: Endpoint | undefined;
}

/** Called within the handlers. */
type OnEvent = (probe: TcpProbe, what: string) => void;

/** The network under test. Disposing it destroys open sockets and waits until they are gone. */
export class TcpBench implements AsyncDisposable {
  readonly address: string;
  readonly #parts: TcpBenchParts;
  readonly #sockets = new Set<TcpSocket>();
  readonly #listeners = new Set<TcpListener>();
  #changed = Promise.withResolvers<void>();

  constructor(parts: TcpBenchParts) {
    this.#parts = parts;
    this.address = parts.address;
  }

  /** Connects. `options` must contain a port. */
  connect(
    options: Partial<TcpConnectOptions> & { readonly port: number },
    onEvent: OnEvent = () => {},
  ): TcpProbe {
    const { probe, handlers } = this.#probe(onEvent);
    probe.socket = this.#parts.client.connect(
      { host: this.address, ...options },
      {
        ...handlers,
        opened: (local, remote) => {
          Object.assign(probe, { local, remote });
          this.#record(probe, onEvent, "opened");
        },
      },
    );
    this.#sockets.add(probe.socket);
    return probe;
  }

  /** Listens, by default on a free port. */
  listen(
    options: Partial<TcpListenOptions> = {},
    { takes = () => true, onEvent = () => {} }: {
      readonly takes?: (socket: TcpSocket) => boolean;
      readonly onEvent?: OnEvent;
    } = {},
  ): ListenProbe {
    const listening = {
      events: [] as string[],
      failures: [] as TcpFailure[],
      accepted: [] as TcpProbe[],
      local: undefined as Endpoint | undefined,
    };
    const listener = this.#parts.server.listen(
      { address: this.address, port: 0, ...options },
      {
        listening: (local) => {
          listening.local = local;
          listening.events.push("listening");
          this.#wake();
        },
        failed: (failure) => {
          listening.failures.push(failure);
          listening.events.push(`failed ${failure.during} ${failure.code}`);
          this.#wake();
        },
        accepted: (socket, remote, local) => {
          const { probe, handlers } = this.#probe(onEvent);
          Object.assign(probe, { socket, remote, local });
          listening.accepted.push(probe);
          this.#record(probe, onEvent, "accepted");
          if (!takes(socket)) return undefined;
          this.#sockets.add(socket);
          return handlers;
        },
      },
    );
    this.#listeners.add(listener);
    return Object.assign(listening, { listener });
  }

  /** Listens, and waits until the port is bound. */
  async listening(
    ...given: Parameters<TcpBench["listen"]>
  ): Promise<ListenProbe & { readonly local: Endpoint }> {
    const listening = this.listen(...given);
    await this.until(() => listening.events.length > 0);
    if (!listening.local) throw new Error(listening.failures[0]!.message);
    return listening as ListenProbe & { local: Endpoint };
  }

  /** Returns both sides of a new connection. */
  async pair(): Promise<{ client: TcpProbe; server: TcpProbe }> {
    const listening = await this.listening();
    const client = this.connect({ port: listening.local.port });
    await this.until(() =>
      client.events.length > 0 && listening.accepted.length > 0
    );
    listening.listener.close();
    return { client, server: listening.accepted[0]! };
  }

  /** Waits until a condition holds. */
  async until(holds: () => boolean, patienceMs = PATIENCE_MS): Promise<void> {
    if (this.#parts.runUntil) this.#parts.runUntil(holds);
    else await this.#patiently(holds, patienceMs);
    if (!holds()) throw new Error(`Timed out waiting for ${holds}`);
  }

  /** Waits until a probe has this event. */
  async waitFor(
    probe: { readonly events: readonly string[] },
    what: string,
  ): Promise<void> {
    try {
      await this.until(() => probe.events.includes(what));
    } catch {
      throw new Error(
        `No event "${what}", only: ${probe.events.join(", ") || "nothing"}`,
      );
    }
  }

  async #patiently(holds: () => boolean, patienceMs: number): Promise<void> {
    const late = Promise.withResolvers<"late">();
    const timer = setTimeout(() => late.resolve("late"), patienceMs);
    while (!holds()) {
      const what = await Promise.race([this.#changed.promise, late.promise]);
      if (what === "late") break;
    }
    clearTimeout(timer);
  }

  #probe(onEvent: OnEvent) {
    const probe = {
      events: [] as string[],
      chunks: [] as Uint8Array[],
      failures: [] as TcpFailure[],
      bytesReceived: 0,
      local: undefined as Endpoint | undefined,
      remote: undefined as Endpoint | undefined,
    } as { -readonly [Key in keyof TcpProbe]: TcpProbe[Key] };
    const handlers = {
      received: (bytes: Uint8Array) => {
        probe.chunks.push(bytes);
        probe.bytesReceived += bytes.length;
        this.#record(probe, onEvent, "received");
      },
      drained: () => this.#record(probe, onEvent, "drained"),
      closed: (failure?: TcpFailure) => {
        if (failure) probe.failures.push(failure);
        const why = failure ? ` ${failure.during} ${failure.code}` : "";
        this.#record(probe, onEvent, `closed${why}`);
      },
    };
    return { probe, handlers };
  }

  #record(probe: TcpProbe, onEvent: OnEvent, what: string): void {
    const isRepeated = what === "received" && probe.events.at(-1) === what;
    if (!isRepeated) probe.events.push(what);
    onEvent(probe, what);
    this.#wake();
  }

  #wake(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const listener of this.#listeners) listener.close();
    for (const socket of this.#sockets) socket.destroy();
    await this.#parts.client.settled?.();
    await this.#parts.server.settled?.();
  }
}

/** Encodes a text as UTF-8. */
export function bytes(words: string): Uint8Array {
  return new TextEncoder().encode(words);
}

/** All received bytes, as text. */
export function text({ chunks }: TcpProbe): string {
  const decoder = new TextDecoder();
  return chunks.map((chunk) => decoder.decode(chunk, { stream: true })).join(
    "",
  );
}

/** Bytes that depend on their position, so that swapped or lost ones are noticed. */
export function pattern(length: number): Uint8Array {
  const words = new Uint32Array(Math.ceil(length / 4));
  for (let at = 0; at < words.length; at++) words[at] = at * 2_654_435_761;
  return new Uint8Array(words.buffer).subarray(0, length);
}

/** Whether a probe received exactly these bytes. */
export function isExactly(probe: TcpProbe, wanted: Uint8Array): boolean {
  let at = 0;
  for (const chunk of probe.chunks) {
    for (let i = 0; i < chunk.length; i++) {
      if (chunk[i] !== wanted[at++]) return false;
    }
  }
  return at === wanted.length;
}
