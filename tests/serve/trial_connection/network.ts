/**
 * The links between clients and servers. A client's connections share its bandwidth, packet by packet.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import type { Trial } from "./trial.ts";

const encoder = new TextEncoder();

/** What middleware, proxies and lists for CORS let through today. */
const PATHS = /\/(create|ask|send|snapshot|log|events|stream|alive|limits)$/,
  HEADERS = /^(content-type|idempotency-key|authorization)$/;

/** Browsers send such an `Accept` header to any origin, whatever its list allows. */
const SAFE_ACCEPT = /^[\w*/;=, -]{0,128}$/;

export type Network = ReturnType<typeof networkOf>;

export function networkOf({ clock, now, sleep, check }: Trial) {
  /** The balancer gives each new connection to one of these servers, and leaves old connections alone. */
  const listed: any[] = [];
  const balancer = {
    turn: 0,
    refusal: undefined as ResponseInit & { body?: string } | undefined,
  };
  const lines = new Set<
    { page: any; server: any; cut(isSilent: boolean): void }
  >();
  const cut = (which: (line: any) => boolean, isSilent = false) =>
    [...lines].filter(which).forEach((line) => line.cut(isSilent));
  function pipeOf(page: any, way: { kBps: number; freeAtMs: number }) {
    const queue: { left: number; arrive(): void }[] = [];
    let isBusy = false;
    function pump() {
      if (isBusy || pipe.isCut || queue.length === 0) return;
      const done: typeof queue = [];
      let bytes = 0;
      while (queue[0] && bytes < pipe.packet()) {
        const taken = Math.min(queue[0].left, pipe.packet() - bytes);
        bytes += taken;
        if ((queue[0].left -= taken) === 0) done.push(queue.shift()!);
      }
      isBusy = true;
      page.bytes += bytes;
      way.freeAtMs = Math.max(way.freeAtMs, now()) + bytes / way.kBps;
      const sent = () => {
        if (done[0]) {
          clock.setTimeout(
            () => done.forEach(({ arrive }) => pipe.isCut || arrive()),
            page.latencyMs,
          );
        }
        isBusy = false;
        pipe.waiting -= bytes;
        pipe.onRoom();
        pump();
      };
      if (way.freeAtMs - now() < 2) sent();
      else clock.setTimeout(sent, Math.floor(way.freeAtMs - now()));
    }
    const pipe = {
      isCut: false,
      waiting: 0,
      onRoom() {},
      packet: () => Math.min(16_000, Math.ceil(way.kBps * 200)),
      carry: (
        bytes: number,
        arrive: () => void,
      ) => (pipe.waiting += bytes, queue.push({ left: bytes, arrive }), pump()),
    };
    return pipe;
  }
  const dial = (page: any) =>
    page.isOffline ? undefined : listed[balancer.turn++ % listed.length];
  const fetchOf = (page: any) => (url: string, { signal, ...init }: any) =>
    new Promise<Response>((resolve, reject) => {
      signal.throwIfAborted();
      page.requests++;
      const headers = new Headers(init.headers),
        failure = new TypeError("Failed to fetch");
      check(
        PATHS.test(url) &&
          [...headers].every(([name, value]) =>
            name === "accept" ? SAFE_ACCEPT.test(value) : HEADERS.test(name)
          ),
        0,
        `${url} needs a new path or header`,
      );
      if (page.hasCookie) headers.set("cookie", page.token());
      page.idle = page.idle.filter(({ isUp }: any) => isUp && !page.isOffline);
      const server = page.idle.pop() ?? dial(page), { refusal } = balancer;
      if (!server) {
        return void sleep(page.latencyMs).then(() =>
          refusal
            ? resolve(new Response(refusal.body ?? "Down", refusal))
            : reject(failure)
        );
      }
      const up = pipeOf(page, page.up), down = pipeOf(page, page.down);
      let upload!: ReadableStreamDefaultController,
        download!: ReadableStreamDefaultController,
        reader: any;
      const line = {
        page,
        server,
        cut(isSilent: boolean, reason: unknown = failure) {
          up.isCut = down.isCut = true;
          lines.delete(line);
          if (isSilent) return;
          reject(reason),
            upload.error(failure),
            download.error(reason),
            reader?.cancel().catch(() => {});
        },
      };
      const body = new ReadableStream({
        start: (given) => void (upload = given),
      });
      const stream = new ReadableStream({
        start: (given) => void (download = given),
        cancel: () => line.cut(false),
      });
      const carry = (
        pipe: typeof up,
        bytes: Uint8Array,
        into: ReadableStreamDefaultController,
      ) => {
        for (let at = 0, size = pipe.packet(); at < bytes.length; at += size) {
          const packet = bytes.subarray(at, at + size);
          pipe.carry(
            packet.length,
            () => into.desiredSize === null || into.enqueue(packet),
          );
        }
      };
      lines.add(line);
      signal.addEventListener("abort", () => line.cut(false, signal.reason));
      up.carry(100, async () => {
        const response = await server.api(
          new Request(
            url,
            { method: init.method, headers, body, duplex: "half" } as any,
          ),
        );
        up.isCut = true;
        reader = response.body.getReader();
        if (down.isCut) return reader.cancel();
        down.carry(100, () => resolve(new Response(stream, response)));
        for (let n = 0; n < 1e6 && !down.isCut; n++) {
          const { done, value } = await reader.read().catch(
            () => (down.isCut || line.cut(false), { done: true }),
          );
          if (done) break;
          carry(down, value, download);
          // The buffer of the server's kernel.
          while (down.waiting > 32_000) {
            await new Promise<void>((go) => down.onRoom = go);
          }
        }
        down.carry(1, () => {
          lines.delete(line), download.close();
          if (response.headers.get("connection") !== "close") {
            page.idle.push(server);
          }
        });
      });
      carry(
        up,
        typeof init.body === "string" ? encoder.encode(init.body) : init.body,
        upload,
      );
      up.carry(0, () => upload.close());
    });
  const socketOf = (page: any) =>
    function (url: string) {
      page.sockets++;
      const server = !page.blocksSockets && dial(page),
        pipes = [pipeOf(page, page.up), pipeOf(page, page.down)];
      const ends: any[] = pipes.map((pipe) =>
        Object.defineProperty(
          Object.assign(new EventTarget(), { readyState: 0 }),
          "bufferedAmount",
          { get: () => pipe.waiting },
        )
      );
      const fire = (end: any, type: string, fields = {}) => {
        if (
          end.readyState === 3 || end.readyState === 2 && type !== "close"
        ) return;
        end.readyState = type === "close" ? 3 : 1;
        end.dispatchEvent(Object.assign(new Event(type), fields));
      };
      const line = {
        page,
        server,
        cut(isSilent: boolean, code = 1006) {
          lines.delete(line);
          for (const pipe of pipes) pipe.isCut = true;
          if (!isSilent) {
            for (const end of ends) {
              fire(end, "close", { code });
            }
          }
        },
      };
      ends.forEach((end, at) => {
        end.send = (sent: any) => {
          const data = sent.toWellFormed?.() ?? sent,
            bytes = data.byteLength ?? encoder.encode(data).length;
          if (end.readyState === 1) {
            pipes[at]!.carry(
              bytes + 4,
              () => fire(ends[1 - at], "message", { data }),
            );
          }
        };
        end.close = (code = 1005) =>
          end.readyState < 2 &&
          (end.readyState = 2,
            pipes[at]!.carry(4, () => line.cut(false, code)));
      });
      const headers: any = page.hasCookie ? { cookie: page.token() } : {};
      lines.add(line);
      pipes[0]!.carry(100, () => {
        if (!server) return line.cut(false);
        ends[1].readyState = 1;
        pipes[1]!.carry(100, () => fire(ends[0], "open"));
        server.api.accept(
          ends[1],
          new Request(url.replace(/^ws/, "http"), { headers }),
        );
      });
      return ends[0];
    };
  return { listed, balancer, cut, fetchOf, socketOf };
}
