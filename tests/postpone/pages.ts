/**
 * A shop whose events wait while it is closed, two servers for it, and pages that reach them in each of the three ways.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { type Node, postpone, reply } from "rookery";
import { connect } from "rookery/client";
import { serve } from "rookery/serve";
import { SeededRandom } from "rookery/sim";
import {
  type AnyStateMachine,
  assign,
  createMachine,
  enqueueActions,
} from "xstate";
import { someOf } from "../support/sim_scenario.ts";
import { type Actor, Cluster, type Kind, name } from "./cluster.ts";

/** A request for each event, batches in requests, or batches on a WebSocket. */
export type Way = "alone" | "batches" | "socket";

export const ways: readonly Way[] = ["alone", "batches", "socket"];

/** Browsers open no more connections to one server. */
const CONNECTIONS_MAX = 6;

const sell = assign(({ context, event }: any) => ({
  sold: context.sold + event.item,
}));

const keepReply = assign(({ event }: any) => ({ caller: event.reply }));

/** An `order` gets its reply late. A `slow` purchase makes the next ones wait for a second. */
export const shop = createMachine({
  context: { sold: "", notes: "" } as any,
  initial: "closed",
  states: {
    closed: {
      on: {
        buy: postpone,
        slow: postpone,
        crash: postpone,
        order: postpone,
        open: "open",
      },
    },
    open: {
      on: {
        buy: {
          actions: [sell, reply(({ context }: any) => context.sold) as any],
        },
        slow: { target: "packing", actions: sell },
        order: { actions: [sell, keepReply] },
        crash: {
          actions() {
            throw new Error("crash");
          },
        },
      },
    },
    packing: { on: { slow: postpone }, after: { 1_000: "open" } },
    gone: {},
  },
  on: {
    leave: ".gone",
    note: {
      actions: assign(({ context, event }: any) => ({
        notes: context.notes + event.item,
      })),
    },
    call: { actions: keepReply },
    hold: {
      actions: assign(({ context, event }: any) => ({
        callers: [...context.callers ?? [], event.reply],
      })),
    },
    release: {
      actions: enqueueActions(({ context, enqueue }: any) => {
        for (const to of context.callers) {
          enqueue(reply(() => "hello", { to: () => to }));
        }
      }),
    },
    refuse: {
      actions: reply(() => Promise.reject(new Error("no")), {
        to: ({ context }: any) => context.caller,
      }),
    },
    isAborted: {
      actions: reply(({ context }: any) =>
        context.caller.signal.aborted
      ) as any,
    },
    answer: {
      actions: reply(() => "hello", {
        to: ({ context }: any) => context.caller,
      }),
    },
  },
});

/** A request for the shop that no client has made. */
export function plainRequest(
  operation: string,
  body: object,
  id?: string,
): Request {
  return new Request(`http://localhost/api/${operation}`, {
    method: "POST",
    headers: {
      "content-type": "application/json",
      ...id && { "idempotency-key": id },
    },
    body: JSON.stringify({ type: name, key: "1", ...body }),
  });
}

export class Site {
  /** What the servers have reported. */
  readonly errors: unknown[] = [];
  /** How often `authorize` has seen an event. */
  authorized = 0;
  /** How long `authorize` takes for an event. */
  authorizeMs = 0;
  /** The server that new connections reach. With none, they fail. */
  server: 0 | 1 | undefined = 0;
  readonly cluster: Cluster;
  readonly way: Way;
  host!: Node;
  /** The shop, as the program of a server reaches it. */
  own!: Actor;
  readonly #apis: any[] = [];
  readonly #clients: { close(): void }[] = [];
  /** Each breaks one open connection. */
  readonly #cuts = new Set<() => void>();

  constructor(cluster: Cluster, way: Way) {
    this.cluster = cluster;
    this.way = way;
  }

  /** The first server is on another node than the shop, and the second on the same. */
  async start(
    options: object = {},
    limits: object = {},
    machine: AnyStateMachine = shop,
  ): Promise<void> {
    const { host, caller, actor } = await this.cluster.run(machine, options);
    this.host = host;
    this.own = actor;
    for (const node of [caller, host]) {
      this.#apis.push(this.#apiAt(node, limits));
    }
  }

  /** Returns a page that follows the shop, and so knows what its server offers. */
  async page(): Promise<{ client: any; actor: any }> {
    const client = connect<any>("http://localhost/api", {
      clock: this.cluster.sim.clock,
      random: new SeededRandom(this.#clients.length + 1),
      fetch: this.#browserFetch(),
      ...this.way === "socket" && { WebSocket: this.#socketClass() },
    });
    this.#clients.push(client);
    const actor = (client.actor as any)(
      name,
      this.cluster.kind === "named" ? undefined : "1",
    );
    actor.subscribe({ error() {} });
    await this.cluster.advance(2_000);
    return { client, actor };
  }

  /** A request to the first server that no client has made. */
  post(operation: string, body: object, id?: string): Promise<Response> {
    return this.cluster.settle(this.answer(plainRequest(operation, body, id)));
  }

  /** Passes a request to the first server. */
  answer(request: Request): Promise<Response> {
    return this.#apis[0](request);
  }

  /** Breaks all connections. */
  reroute(server: Site["server"]): void {
    this.server = server;
    for (const cut of [...this.#cuts]) cut();
  }

  /** Opens the shop, and returns what it has sold then. */
  async open(): Promise<string> {
    await this.cluster.settle(this.own.ask({ type: "open" }));
    await this.cluster.advance(100);
    return (await this.cluster.contextOf(this.own)).sold;
  }

  close(): void {
    for (const client of this.#clients) client.close();
  }

  #apiAt(node: Node, limits: object): any {
    const exposed = {
      spawned: this.cluster.kind === "named",
      events: [
        "buy",
        "slow",
        "crash",
        "order",
        "open",
        "note",
        "call",
        "answer",
        "hold",
        "release",
        "refuse",
      ],
      authorize: ({ event }: any) => {
        if (event) this.authorized++;
        if (!event || this.authorizeMs === 0) return true;
        return this.cluster.sleep(this.authorizeMs).then(() => true);
      },
      view: {
        snapshot: ({ context: { sold, notes } }: any) => ({ sold, notes }),
        replies: {
          buy: (sold: string) => sold,
          call: (text: string) => text,
          hold: (text: string) => text,
          order: (text: string) => text,
        },
      },
    };
    return serve(node, { [name]: exposed } as any, {
      clock: this.cluster.sim.clock,
      batches: this.way === "batches",
      socket: this.way === "socket",
      ...this.way === "socket" && { publicSocket: true },
      limits,
      onError: (error) => this.errors.push(error),
    });
  }

  /** A request waits while the page has no connection left. */
  #browserFetch(): (url: string, init: RequestInit) => Promise<Response> {
    let connections = 0;
    return async (url, init) => {
      while (connections === CONNECTIONS_MAX) await this.cluster.sleep(50);
      if (this.server === undefined) throw new TypeError("Failed to fetch");
      const broken = new AbortController();
      const signal = AbortSignal.any([init.signal!, broken.signal]);
      const cut = () => broken.abort(new TypeError("Failed to fetch"));
      const free = () => void (this.#cuts.delete(cut) && connections--);
      signal.throwIfAborted();
      signal.addEventListener("abort", free);
      this.#cuts.add(cut);
      connections++;
      const response: Response = await new Promise((resolve, reject) => {
        signal.addEventListener("abort", () => reject(signal.reason));
        this.#apis[this.server!](new Request(url, { ...init, signal }))
          .then(resolve, reject);
      });
      const reader = response.body!.getReader();
      const body = new ReadableStream({
        start: (to) =>
          signal.addEventListener("abort", () => {
            to.error(signal.reason);
            void reader.cancel();
          }),
        async pull(to) {
          const { done, value } = await reader.read();
          if (signal.aborted) return;
          if (!done) return to.enqueue(value);
          free();
          to.close();
        },
      });
      return new Response(body, response);
    };
  }

  #socketClass(): any {
    const cuts = this.#cuts, { cluster } = this;
    const api = () => this.server !== undefined && this.#apis[this.server];
    return class extends EventTarget {
      #arrived: Promise<unknown> = Promise.resolve();
      readonly #server: any;
      constructor() {
        super();
        if (!api()) this.#arrive(new Event("close"));
        else {
          cuts.add(this.close);
          this.#server = api().accept({
            send: (data: string) =>
              this.#arrive(new MessageEvent("message", { data })),
            close: () => this.#arrive(new Event("close")),
          }, new Request("http://localhost/api/socket"));
        }
      }
      send = (data: string) => this.#server.message(data);
      close = () => {
        if (!cuts.delete(this.close)) return;
        this.#server.close();
        this.#arrive(new Event("close"));
      };
      #arrive(event: Event): void {
        this.#arrived = this.#arrived.then(() => cluster.sleep(1))
          .then(() => this.dispatchEvent(event));
      }
    };
  }
}

/** Declares a test for each kind and way. Each gets a site that hasn't started. */
export function testPages(
  kinds: readonly Kind[],
  sentence: string,
  test: (site: Site, cluster: Cluster) => Promise<void>,
  some: readonly Way[] = ways,
): void {
  const all = kinds.flatMap((kind) => some.map((way) => ({ kind, way })));
  for (const { kind, way } of someOf(sentence, all)) {
    Deno.test(`${sentence} (${kind}, ${way})`, async () => {
      await using cluster = new Cluster(kind, { connectsDirectly: true });
      const site = new Site(cluster, way);
      try {
        await test(site, cluster);
      } finally {
        site.close();
      }
    });
  }
}
