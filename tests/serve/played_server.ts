/**
 * A real client on a virtual clock. The test plays its server: it answers the requests and sockets one by one.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { connect } from "rookery/client";
import { GREETING, OFFERS_HEADER } from "../../src/protocol/served.ts";
import { VirtualClock } from "../../src/sim/clock.ts";

const encoder = new TextEncoder();

export const batches = { batch: 256, window: 256, socket: false };

/** The room as a result or an update shows it. */
export const shown = (epoch: string, n: number) => ({
  version: [epoch, n],
  snapshot: { n, status: "active", possibleEvents: [] },
});

/** A request of the client. Its signal has no effect by itself. */
export class Asked {
  readonly path: string;
  readonly body: any;
  readonly signal: AbortSignal;
  readonly response = Promise.withResolvers<Response>();
  /** Whether the client has cancelled the body of the response. */
  isCancelled = false;
  readonly #headers: Record<string, string>;
  #stream: ReadableStreamDefaultController | undefined;

  constructor(url: string, init: any, offers: object | undefined) {
    this.path = url.split("/").at(-1)!;
    this.body = JSON.parse(init.body);
    this.signal = init.signal;
    this.#headers = offers ? { [OFFERS_HEADER]: JSON.stringify(offers) } : {};
  }

  answer(result: object = {}): void {
    this.response.resolve(Response.json(result, { headers: this.#headers }));
  }

  refuse(status: number): void {
    this.response.resolve(new Response("", { status }));
  }

  fail(): void {
    this.response.reject(new TypeError("The network has failed"));
  }

  /** Writes these messages to an event stream, in one chunk. */
  write(...messages: unknown[]): void {
    if (!this.#stream) {
      const body = new ReadableStream({
        start: (stream) => void (this.#stream = stream),
        cancel: () => void (this.isCancelled = true),
      });
      const headers = { ...this.#headers, "content-type": "text/event-stream" };
      this.response.resolve(new Response(body, { headers }));
    }
    const lines = messages.map((each) => `data: ${JSON.stringify(each)}\n\n`);
    this.#stream!.enqueue(encoder.encode(lines.join("") || ": alive\n\n"));
  }
}

export class PlayedSocket extends EventTarget {
  /** What the client has sent, and the test hasn't taken yet. */
  readonly got: any[] = [];
  isClosed = false;

  send(text: string): void {
    this.got.push(JSON.parse(text));
  }

  close(): void {
    this.isClosed = true;
  }

  say(message: unknown): void {
    const data = JSON.stringify(message);
    this.dispatchEvent(new MessageEvent("message", { data }));
  }
}

export class PlayedServer {
  readonly clock = new VirtualClock();
  readonly client: any;
  readonly room: any;
  readonly sockets: PlayedSocket[] = [];
  readonly #asked: Asked[] = [];

  /** Each response announces `offers`. `options` are those of `connect`. */
  constructor(offers?: object, options: object = {}) {
    const { sockets } = this;
    this.client = connect("http://localhost/api", {
      clock: this.clock,
      fetch: (url, init) => {
        const asked = new Asked(url, init, offers);
        this.#asked.push(asked);
        return asked.response.promise;
      },
      WebSocket: class extends PlayedSocket {
        constructor() {
          super();
          sockets.push(this);
        }
      } as any,
      ...options,
    });
    this.room = this.client.actor("room", "1");
  }

  /** Lets time pass, and takes the new requests. */
  async next(ms = 1): Promise<Asked[]> {
    await this.clock.advanceAsync(ms);
    return this.#asked.splice(0);
  }

  /** Like `next`, for exactly one request. */
  async one(ms = 1): Promise<Asked> {
    const all = await this.next(ms);
    if (all.length === 1) return all[0]!;
    throw new Error(`Expected one request: [${all.map(({ path }) => path)}]`);
  }

  /** Answers a first call, from which the client learns the offers, and the epoch of that actor. */
  async meet(epoch = "first", actor = this.room): Promise<void> {
    const called = actor.snapshot();
    (await this.one()).answer(shown(epoch, 0));
    await called;
  }

  /** Greets the latest socket, and accepts its headers. */
  async admit(): Promise<PlayedSocket> {
    const socket = this.sockets.at(-1)!;
    socket.say(JSON.parse(GREETING));
    await this.clock.advanceAsync(1);
    socket.got.length = 0;
    socket.say({ bodyBytes: 131_072 });
    await this.clock.advanceAsync(1);
    return socket;
  }

  /** Sends the room an event. Resolves to "ok", or to the code of the error and whether that is uncertain. */
  send(event: object = {}, options?: object): Promise<string> {
    return this.room.send({ type: "move", ...event }, options).then(
      () => "ok",
      ({ code, isUncertain }: any) => isUncertain ? `${code}, uncertain` : code,
    );
  }

  [Symbol.dispose](): void {
    this.client.close();
  }
}
