/**
 * Simulated nodes that serve rooms to pages, with the faults that observers and presence must survive.
 *
 * @module
 */
import { type Node, type NodeEvent, startNode } from "rookery";
import { connect } from "rookery/client";
import { serve, type Served } from "rookery/serve";
import { simulation } from "rookery/sim";

export interface Server {
  readonly address: string;
  readonly node: Node;
  readonly api: Served<unknown>;
  readonly events: NodeEvent[];
}

/** `exposed` is the second argument of `serve`. `prepare` gets each node that starts. */
export async function observedCluster(
  seed: number,
  count: number,
  exposed: object,
  { prepare, ...settings }: {
    readonly prepare?: (node: Node) => void;
    readonly drain_ms?: number;
  } = {},
) {
  const sim = simulation({ seed }), random = sim.random.fork("test");
  const { clock } = sim.host("10.0.0.99");
  const addresses = Array.from(
    { length: count },
    (_, at) => `10.0.0.${at + 1}`,
  );
  const below = (max: number) => Math.floor(random.next() * max);
  const pick = <T>(all: readonly T[]): T => all[below(all.length)]!;
  const errors: unknown[] = [], clients: { close(): void }[] = [];
  async function start(address: string): Promise<Server> {
    const events: NodeEvent[] = [];
    const connect = addresses.filter((other) => other !== address)
      .map((other) => `n@${other}`);
    const node = await sim.settle(startNode(
      {
        name: `n@${address}`,
        topologies: {},
        ...settings,
        distribution: { cookie: "monster", connect },
      },
      sim.host(address),
      (event) => void events.push(event),
    ));
    prepare?.(node);
    const api = serve(node, exposed as never, {
      clock,
      identify: (request: Request) => request.headers.get("user"),
      onError: (error) => errors.push(error),
    });
    return { address, node, api, events };
  }
  const servers: Server[] = [];
  for (const address of addresses) servers.push(await start(address));
  const pass = (ms: number) => sim.advanceAsync(ms);
  const isMesh = () =>
    servers.every(({ node }) => node.nodes().length === count - 1);
  async function heal(): Promise<void> {
    sim.network.heal();
    for (let left = 600; left > 0 && !isMesh(); left--) await pass(100);
    if (!isMesh()) throw new Error("The nodes didn't connect");
    await pass(100);
  }
  await heal();
  // The client varies its pauses with it, and a seed must repeat a run.
  const realRandom = Math.random, jitter = sim.random.fork("client");
  Math.random = () => jitter.next();
  return {
    sim,
    servers,
    /** What `serve` has reported. */
    errors,
    below,
    pick,
    pass,
    heal,
    nowMs: () => clock.nowMs(),
    split(): void {
      const side = addresses.filter(() => below(2) === 0);
      sim.network.partition([side, addresses.filter((a) => !side.includes(a))]);
    },
    /** Stops a node and starts it again. With `dies`, the others get nothing from it meanwhile. */
    async restart(at: number, dies = false): Promise<void> {
      const { address, node } = servers[at]!;
      if (dies) {
        sim.network.partition([
          [address],
          addresses.filter((a) => a !== address),
        ]);
      }
      await sim.settle(node.stop());
      if (dies) await pass(4_000).then(() => sim.network.heal());
      servers[at] = await start(address);
    },
    /** A page whose requests go to the server that `choose` returns. */
    page(user = "ann", choose = () => pick(servers)) {
      let cut = new AbortController();
      // deno-lint-ignore no-explicit-any
      const page: any = {
        isOffline: false,
        /** The server of its latest stream. */
        server: undefined as Server | undefined,
        /** Ends its stream. */
        cut(): void {
          cut.abort();
          cut = new AbortController();
        },
        client: connect("http://localhost/api", {
          clock,
          headers: () => ({ user }),
          async fetch(url, init) {
            if (page.isOffline) throw new TypeError("offline");
            const server = choose();
            if (url.endsWith("/stream")) page.server = server;
            const response = await server.api(new Request(url, init));
            const { signal } = cut;
            return new Response(
              response.body!.pipeThrough(new TransformStream(), { signal }),
              response,
            );
          },
        }),
      };
      clients.push(page.client);
      return page;
    },
    async [Symbol.asyncDispose](): Promise<void> {
      Math.random = realRandom;
      for (const client of clients) client.close();
      await sim.settle(Promise.all(servers.map(({ node }) => node.stop())));
    },
  };
}

export type ObservedCluster = Awaited<ReturnType<typeof observedCluster>>;
