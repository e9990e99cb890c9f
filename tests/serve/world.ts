/**
 * Two replicas that serve accounts and share only a store, and clients that reach them in turn, on the simulated clock.
 *
 * @module
 */
import type { ByKey, Node } from "rookery";
import { connect } from "rookery/client";
import { type Exposed, serve, type ServeOptions } from "rookery/serve";
import * as v from "valibot";
import { Replicas } from "../durable/replicas.ts";
import { account } from "../support/account.ts";

export interface Actors {
  account: ByKey<typeof account>;
  hidden: ByKey<typeof account>;
  till: typeof account;
}

type Changes = Partial<Exposed<Actors["account"], string>>;

/** Everybody may pay in. Everything else is for the owner. */
export function accounts(
  node: Node<Actors>,
  options: ServeOptions<string> = {},
  changes: object = {},
) {
  return serve(node, {
    account: {
      events: [
        "deposit",
        "give",
        "note",
        "balance",
        "silent",
        "statement",
        "fail",
        "close",
      ],
      create: v.object({}),
      async authorize({ operation, event, caller, snapshot }) {
        if (operation === "create") return { add: { owner: caller } };
        if (event?.type === "deposit") return { add: { by: caller } };
        const state = await snapshot();
        return !state || state.context.owner === caller;
      },
      view: {
        snapshot: ({ value, context: { cents, by } }) => ({
          value,
          context: { cents, by },
        }),
        replies: { balance: (cents) => cents, silent: (reply) => reply },
        emitted: {
          deposited: ({ total }) => ({ total }),
          noted: ({ text }) => text === "private" ? undefined : { text },
        },
      },
      ...changes,
    },
    till: {
      spawned: true,
      events: ["deposit", "note", "silent", "fail", "close"],
      authorize: () => true,
      view: {
        snapshot: ({ context }) => ({ cents: context.cents }),
        replies: { silent: (reply) => reply },
        emitted: { noted: ({ text }) => ({ text }) },
      },
    },
  }, {
    identify: (request: Request) => request.headers.get("user"),
    ...options,
  });
}

export type Api = ReturnType<typeof accounts>;

type Network = (
  request: Request,
  pass: () => Promise<Response>,
) => Promise<Response>;

export async function served(
  options: ServeOptions<string> = {},
  changes: Changes = {},
) {
  const all = new Replicas<Actors>();
  const nodes = [await all.start(), await all.start()] as const;
  const { clock } = all.sim.host("10.0.0.9");
  const errors: unknown[] = [];
  const apis = nodes.map((node) => {
    node.host("account", account, { requireCreate: true });
    node.host("hidden", account);
    return accounts(node, {
      clock,
      onError: (error) => errors.push(error),
      ...options,
    }, changes);
  });
  const own = nodes[0].actor("account", "1");
  await all.sim.settle(own.create({ owner: "ann" }));
  const clients: { close(): void }[] = [];
  const world = {
    all,
    nodes,
    apis,
    errors,
    /** Ann's account, as the server reaches it. */
    own,
    requests: [] as Request[],
    /** Everything that clients have received. */
    received: "",
    network: ((_, pass) => pass()) as Network,
    settle: <Value>(work: Promise<Value>): Promise<Value> =>
      all.sim.settle(work),
    pass: (ms = 1_500): Promise<void> => all.sim.advanceAsync(ms),
    client(user: string | (() => string) = "ann") {
      const client = connect<Api>("http://localhost/api", {
        clock,
        headers: () => ({ user: typeof user === "string" ? user : user() }),
        fetch(url, init) {
          const request = new Request(url, init);
          const api = apis[world.requests.push(request) % apis.length]!;
          return world.network(
            request,
            async () => recorded(await api(request)),
          );
        },
      });
      clients.push(client);
      return client;
    },
    /** A request of Ann for her account, unless the arguments say otherwise. */
    post: (
      operation: string,
      body: object | string = {},
      headers: Record<string, string> = {},
      method = "POST",
    ): Promise<Response> =>
      all.sim.settle(apis[0]!(
        new Request(`http://localhost/api/${operation}`, {
          method,
          headers: {
            user: "ann",
            "content-type": "application/json",
            ...headers,
          },
          body: typeof body === "string"
            ? body
            : JSON.stringify({ type: "account", key: "1", ...body }),
        }),
      )),
    async [Symbol.asyncDispose](): Promise<void> {
      for (const client of clients) client.close();
      await all[Symbol.asyncDispose]();
    },
  };
  const recorded = (response: Response): Response =>
    new Response(
      response.body!.pipeThrough(
        new TransformStream({
          transform(chunk, controller) {
            world.received += new TextDecoder().decode(chunk);
            controller.enqueue(chunk);
          },
        }),
      ),
      response,
    );
  return world;
}

export const deposit = { type: "deposit", cents: 5 } as const;

/** Collects the balances and error codes that a subscriber gets. */
export function follow(actor: {
  subscribe(
    observer: {
      next(snapshot: { context: { cents: number } } | undefined): void;
      error(error: { code: string }): void;
    },
  ): unknown;
}): (number | string)[] {
  const seen: (number | string)[] = [];
  actor.subscribe({
    next: (snapshot) => snapshot && seen.push(snapshot.context.cents),
    error: ({ code }) => seen.push(code),
  });
  return seen;
}
