/**
 * A room in memory behind two handlers, and pages whose requests pass `network`, on the simulated clock.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { startNode } from "rookery";
import { connect } from "rookery/client";
import { serve } from "rookery/serve";
import { simulation } from "rookery/sim";
import { assign, createMachine } from "xstate";

export const numbers = (length: number) => Array.from({ length }, (_, n) => n);

export const moves = (page: any, count: number) =>
  Promise.all(numbers(count).map((n) => page.send({ type: "move", n })));

/** `changes` replace options of the type. With `far`, the room runs on another node; it may hold settings of the distribution. */
export async function room(
  options: object = {},
  changes: object = {},
  far: boolean | object = false,
) {
  const sim = simulation({ seed: 1 }), { clock } = sim.host("10.0.0.9");
  const start = (address: string) =>
    sim.settle(startNode<any>({
      name: `web@${address}`,
      topologies: {},
      warnings: false,
      ...(far && {
        distribution: {
          cookie: "biscuit",
          connect: ["web@10.0.0.1"],
          ...Object(far),
        },
      }),
    }, sim.host(address)));
  const node = await start("10.0.0.1"), nodes = [node];
  let waiting: ((text: string) => void) | undefined;
  const machine = createMachine({
    context: { moves: 0, texts: [] as string[] },
    on: {
      move: {
        actions: [
          ({ event }) => world.taken.push(event.n),
          assign({ moves: ({ context }) => context.moves + 1 }),
        ],
      },
      add: {
        actions: assign({
          texts: ({ context, event }) => [...context.texts, event.text],
        }),
      },
      change: {
        actions: assign({
          texts: (
            { context, event }: any,
          ) => [{ ...context.texts[0], ...event.fields }],
        }),
      },
      search: { actions: ({ event }) => void (waiting = event.reply) },
      keep: { actions: assign(({ event }) => ({ kept: event.reply }) as any) },
      cancel: {
        actions: ({ context }: any) => (context.kept ?? waiting)?.("cancelled"),
      },
      crash: {
        actions() {
          world.taken.push(NaN);
          throw new Error("crash");
        },
      },
      "rookery.presence": {
        actions: ({ event }) => void (world.present = event.present),
      },
    },
  });
  const exposed = {
    events: ["move", "search", "keep", "cancel", "crash"],
    authorize: () => true,
    presence: () => "ann",
    view: {
      snapshot: ({ context: { moves, texts } }: any) => ({ moves, texts }),
      replies: { search: (text: string) => text, keep: (text: string) => text },
    },
    ...changes,
  };
  const errors: unknown[] = [], clients: any[] = [];
  const apiOf = (node: any): any => (
    serve(node, { room: exposed } as any, {
      clock,
      onError: (error) => errors.push(error),
      publicSocket: true,
      ...options,
    })
  );
  const apis = [apiOf(node), apiOf(node)];
  const world = {
    sim,
    clock,
    nodes,
    apis,
    clients,
    errors,
    own: node.actor("room", "1") as any,
    taken: [] as number[],
    present: [] as string[],
    paths: [] as string[],
    /** How many handlers take requests in turn. */
    servers: 1,
    network: (_path: string, pass: () => Promise<Response>) => pass(),
    pass: (ms: number) => sim.advanceAsync(ms),
    sleep: (ms: number) => new Promise<void>((go) => clock.setTimeout(go, ms)),
    post: (path: string, body: object): Promise<Response> =>
      sim.settle(apis[0](
        new Request(`http://localhost/api/${path}`, {
          method: "POST",
          headers: { "content-type": "application/json" },
          body: JSON.stringify(body),
        }),
      )),
    async addHost(): Promise<void> {
      const host = await start(`10.0.0.${nodes.length + 1}`);
      nodes.push(host);
      host.host("room", machine, { store: false });
      await world.pass(4_000);
    },
    /** Moves the second handler to a node of its own, and lets both take requests. */
    async addReplica(): Promise<void> {
      const replica = await start(`10.0.0.${nodes.length + 1}`);
      nodes.push(replica);
      apis[1] = apiOf(replica);
      world.servers = 2;
      await world.pass(4_000);
    },
    /** Returns a function after which nothing travels between pages and handlers, and neither learns of that. */
    cutter(): () => void {
      let isCut = false;
      world.network = async (_, pass) => {
        if (isCut) return await new Promise(() => {});
        const response = await pass(), reader = response.body!.getReader();
        const body = new ReadableStream({
          async pull(to) {
            const { done, value } = await reader.read();
            if (isCut) await new Promise(() => {});
            else if (done) to.close();
            else to.enqueue(value);
          },
          cancel: () => isCut ? undefined : reader.cancel(),
        });
        return new Response(body, response);
      };
      return () => isCut = true;
    },
    /** A class of WebSockets that reach the first handler. `delayMs` says how long a message to the page takes. */
    socketClass: (delayMs = (_text: string) => 1): any =>
      class extends EventTarget {
        #arrived: Promise<unknown> = Promise.resolve();
        readonly #server = apis[0].accept({
          send: (data: string) =>
            this.#arrive(new MessageEvent("message", { data }), delayMs(data)),
          close: () => this.#arrive(new Event("close"), 1),
        }, new Request("http://localhost/api/socket"));
        send = (data: string) => this.#server.message(data);
        close = () => this.#server.close();
        #arrive(event: Event, ms: number): void {
          this.#arrived = this.#arrived.then(() => world.sleep(ms))
            .then(() => this.dispatchEvent(event));
        }
      },
    page(more: object = {}): any {
      const client = connect<any>("http://localhost/api", {
        clock,
        fetch(url, init) {
          const path = url.split("/").at(-1)!;
          const api = apis[world.paths.push(path) % world.servers];
          return world.network(path, () => api(new Request(url, init)));
        },
        ...more,
      });
      clients.push(client);
      return client.actor("room", "1");
    },
    async [Symbol.asyncDispose](): Promise<void> {
      for (const client of clients) client.close();
      for (const each of nodes) await sim.settle(each.stop());
    },
  };
  if (far) await world.addHost();
  else node.host("room", machine, { store: false });
  return world;
}
