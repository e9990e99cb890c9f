/**
 * The network between pages and servers. A connection keeps its order, and requests overtake each other.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import type { Trial } from "./rules.ts";

/** Of each direction on a calm network. */
export const LATENCY_MS = 40;

export type Network = ReturnType<typeof networkOf>;

export function networkOf(trial: Trial, servers: readonly any[]) {
  const { random, chance, sleep } = trial;
  /** Each ends an open connection, with or without telling its ends. */
  const cuts = new Set<(isSilent: boolean) => void>();
  /** By user: what has come down, and the requests other than answers to keep-alives. */
  const bytes = new Map<string, number>(), requests = new Map<string, number>();
  /** By user: resolves when the page reads again. */
  const stalls = new Map<string, Promise<void>>();
  /** Users whose pages reach nobody. */
  const offline = new Set<string>();
  const add = (counts: Map<string, number>, user: string, n: number) =>
    counts.set(user, (counts.get(user) ?? 0) + n);
  const delay = () =>
    trial.isCalm
      ? LATENCY_MS
      : chance(1)
      ? random(16_000)
      : chance(15)
      ? random(400)
      : 5 + random(40);
  const fails = () => !trial.isCalm && chance(4);

  /** One direction of a connection. */
  function pipe(reader?: string) {
    let last = Promise.resolve();
    return (task: () => void) =>
      void (last = Promise.all([last, sleep(delay()), stalls.get(reader!)])
        .then(task));
  }

  const fetchOf = (user: string) => (url: string, { signal, ...init }: any) =>
    new Promise<Response>((resolve, reject) => {
      if (!url.endsWith("/alive")) add(requests, user, 1);
      const lose = () => chance(70) && reject(new TypeError("Failed to fetch"));
      signal.addEventListener("abort", () => reject(signal.reason));
      const headers = new Headers(init.headers), server = servers[random(2)];
      headers.set("cookie", user);
      if (offline.has(user) || fails()) return lose();
      // A request that has left arrives, even if the page no longer waits for it.
      const arrival = sleep(delay()).then(() =>
        server(new Request(url, { ...init, headers }))
      );
      if (fails()) lose();
      arrival.then(async (response: Response) => {
        const reader = response.body!.getReader(), down = pipe();
        let isOver = false, body!: ReadableStreamDefaultController;
        const cut = (isSilent: boolean) => {
          if (!isOver && !isSilent) {
            body.error(new TypeError("The network has failed"));
          }
          isOver = true;
          cuts.delete(cut);
          // The server doesn't learn that a page has gone offline.
          if (!offline.has(user)) reader.cancel().catch(() => {});
        };
        const stream = new ReadableStream({
          start: (given) => void (body = given),
          cancel: () => cut(true),
        });
        if (signal.aborted || fails()) return cut(true), lose();
        signal.addEventListener("abort", () => cut(false));
        cuts.add(cut);
        down(() => resolve(new Response(stream, response)));
        for (let n = 0; n < 1e6 && !isOver; n++) {
          await stalls.get(user);
          const { done, value } = await reader.read().catch(() => ({
            done: true,
            value: undefined,
          }));
          add(bytes, user, value?.length ?? 0);
          down(() =>
            isOver || (done ? (body.close(), cut(true)) : body.enqueue(value))
          );
          if (done) return;
        }
      });
    });

  function fire(end: any, type: string, fields = {}): void {
    if (end.readyState === 3) return;
    end.readyState = type === "close" ? 3 : 1;
    end.dispatchEvent(Object.assign(new Event(type), fields));
  }

  /** Unless it `getsThrough`, a proxy blocks each of these sockets. */
  const socketOf = (user: string, getsThrough: boolean) =>
    function (url: string) {
      const ends: any[] = [0, 1].map(() =>
        Object.assign(new EventTarget(), { readyState: 0 })
      );
      const [page, server] = ends, up = pipe(), down = pipe(user);
      let isDead = false;
      const cut = (isSilent: boolean) => {
        cuts.delete(cut);
        // What the page has sent may still arrive.
        up(() => isSilent || fire(server, "close"));
        if (!isSilent) fire(page, "close");
        isDead = true;
      };
      for (
        const [end, other, way] of [[page, server, up], [server, page, down]]
      ) {
        const carry = (type: string, data?: string) =>
          isDead || way(() => fire(other, type, { data }));
        end.send = (data: string) => {
          if (end === server) add(bytes, user, data.length);
          carry("message", data);
        };
        end.close = () => {
          carry("close");
          cuts.delete(cut);
          void sleep(0).then(() => fire(end, "close"));
        };
      }
      up(() => {
        if (!getsThrough || offline.has(user) || fails()) {
          return void (chance(70) && fire(page, "close"));
        }
        server.readyState = 1;
        cuts.add(cut);
        down(() => fire(page, "open"));
        servers[random(2)].accept(
          server,
          new Request(url.replace(/^ws/, "http"), {
            headers: { cookie: user },
          }),
        );
      });
      return page;
    };

  const stall = (user: string, ms: number) => void stalls.set(user, sleep(ms));
  return { cuts, bytes, requests, offline, stall, fetchOf, socketOf };
}
