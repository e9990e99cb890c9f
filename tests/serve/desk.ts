/**
 * A support desk whose notes only the staff may see, on the simulated clock.
 *
 * @module
 */
import { type ByKey, type Node, startNode } from "rookery";
import { type ClientLog, connect } from "rookery/client";
import { append, MemoryStore } from "rookery/durable";
import { reauthorize, serve, type ServeOptions } from "rookery/serve";
import { simulation } from "rookery/sim";
import { createMachine } from "xstate";

export const today = {
  startNode,
  connect,
  append,
  MemoryStore,
  reauthorize,
  serve,
};

function ticketOf({ append }: typeof today) {
  return createMachine({
    types: {
      events: {} as { type: "write"; text: string } | { type: "close" },
    },
    initial: "open",
    states: { open: { on: { close: "closed" } }, closed: { type: "final" } },
    on: { write: { actions: append("messages", ({ event }) => event.text) } },
  });
}

export interface Actors {
  ticket: ByKey<ReturnType<typeof ticketOf>, unknown, { messages: string }>;
}

export function serveDesk(
  node: Node<Actors>,
  options: ServeOptions<string>,
  version = today,
) {
  const staff = new Set(["ann"]), counts = { viewed: 0 };
  node.host("ticket", ticketOf(version));
  const api = version.serve(node, {
    ticket: {
      events: [],
      authorize: ({ key, caller }) => key !== "internal" || staff.has(caller),
      view: {
        snapshot: (_, { caller }) => ({ isStaff: staff.has(caller) }),
        logs: {
          messages(text, { caller }) {
            counts.viewed++;
            return text === "note" && !staff.has(caller) ? undefined : text;
          },
        },
      },
    },
  }, options);
  return {
    api,
    counts,
    staff,
    write: (text: string, length = 1) =>
      Promise.all(
        Array.from(
          { length },
          () => node.actor("ticket", "1").ask({ type: "write", text }),
        ),
      ),
    setStaff(isStaff: boolean): Promise<number> {
      if (isStaff) staff.add("ann");
      else staff.delete("ann");
      return version.reauthorize(node, "ann");
    },
  };
}

/** Ann is on the staff. The ticket has a note, and then more messages than a mark covers. */
export async function desk(server = today, page = today, isBalanced = false) {
  const sim = simulation({ seed: 1 }), host = sim.host("10.0.0.1");
  const { clock, random } = sim.host("10.0.0.2");
  const durable = { store: new server.MemoryStore() };
  const node = await sim.settle(
    server.startNode<Actors>({ topologies: {}, durable }, host),
  );
  /** A `silent` network loses what streams bring, and one that is `down` also fails. */
  const tab = {
    user: "ann",
    network: "up" as "up" | "silent" | "down",
    sleptMs: 0,
  };
  const options = {
    clock: host.clock,
    batches: isBalanced,
    identify: (request: Request) => request.headers.get("user"),
  };
  const { api, counts, staff, write, setStaff } = serveDesk(
    node,
    options,
    server,
  );
  /** Gets the answers to keep-alives, as another replica may. */
  const second = isBalanced ? server.serve(node, {}, options) : undefined;
  const client = page.connect<typeof api>("http://localhost/api", {
    clock: {
      nowMs: () => clock.nowMs(),
      wallMs: () => clock.wallMs() + tab.sleptMs,
      setTimeout: clock.setTimeout.bind(clock),
      clearTimeout: clock.clearTimeout.bind(clock),
    },
    random,
    headers: () => ({ user: tab.user }),
    async fetch(url, init) {
      if (tab.network === "down") throw new TypeError("Offline");
      const handler = isBalanced && String(url).endsWith("/alive")
        ? second!
        : api;
      const response = await handler(new Request(url, init));
      const link = new TransformStream({
        transform(chunk, controller) {
          if (tab.network === "up") controller.enqueue(chunk);
          if (tab.network === "down") throw new TypeError("Offline");
        },
      });
      return new Response(response.body!.pipeThrough(link), response);
    },
  });
  const pass = (ms = 1_000) => sim.advanceAsync(ms);
  await sim.settle(write("note"));
  await sim.settle(write("message", 100));
  const ticket = client.actor("ticket", "1");
  return {
    sim,
    clock,
    node,
    tab,
    client,
    counts,
    staff,
    ticket,
    pass,
    log: ticket.log("messages"),
    other: client.actor("ticket", "2"),
    write: (text: string, count?: number) =>
      sim.settle(write(text, count)).then(() => pass()),
    setStaff: (isStaff: boolean) =>
      sim.settle(setStaff(isStaff)).then(() => pass()),
    /** Resolves to a function that ends the subscription. */
    async open(
      source: { subscribe(next: () => void): { unsubscribe(): void } },
    ) {
      const { unsubscribe } = source.subscribe(() => {});
      await pass();
      return unsubscribe;
    },
    async [Symbol.asyncDispose](): Promise<void> {
      client.close();
      await sim.settle(node.stop());
    },
  };
}

export function sizeOf(log: ClientLog<string>): number {
  return log.getSnapshot().length;
}
