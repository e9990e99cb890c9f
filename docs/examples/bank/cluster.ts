/** Starts the hosts of shards, and lists the accounts of all of them. */
import { type ByKey, type Node, type Reply, startNode } from "rookery";
import type { ActorPage } from "rookery/durable";
import { fromCallback } from "xstate";
import { account, shards } from "./account.ts";

type Account = ByKey<typeof account, { cents: number }>;
type List = {
  type: "list";
  after: string | undefined;
  reply: Reply<ActorPage<Account>>;
};

export interface Actors {
  [type: `account-${number}`]: Account;
  [nameOrGroup: `lister-${string}`]: List;
}

export const settings = {
  topologies: {}, // no discovery on the network
  distribution: { cookie: "biscuit", connect: [{ epmd: "localhost" }] },
};

/** A node has one store, so it hosts one shard. Without a PostgreSQL URL, the store is a SQLite file. */
export async function startShard(shard: number, url?: string) {
  const node = await startNode<Actors>({
    ...settings,
    durable: url === undefined
      ? { store: `bank_${shard}.db` }
      : { store: url, schema: `bank_${shard}` },
  });
  const type: `account-${number}` = `account-${shard}`;
  node.host(type, account, {
    index: { cents: ({ context }) => context.cents },
  });

  // `node.list` reads only this node's store, so other nodes ask this actor.
  const lister = fromCallback<List>(({ receive }) =>
    receive(({ after, reply }) =>
      reply(node.list(type, { after, order: "oldest" }))
    )
  );
  node.spawn(`lister-${crypto.randomUUID()}`, lister, {
    groups: [`lister-${shard}`],
  });
  return node;
}

/** Yields the accounts of one shard after the other. Throws if a shard doesn't answer. */
export async function* listAccounts(node: Node<Actors>) {
  for (const shard of shards) {
    const listers = node.group(`lister-${shard}`);
    let after: string | undefined;
    do {
      const page: ActorPage<Account> = await listers.ask({
        type: "list",
        after,
      });
      yield* page.actors;
      after = page.next;
    } while (after !== undefined);
  }
}
