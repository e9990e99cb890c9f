/** Hosts the machines, and says what browsers may send and see. */
import type { ByKey, Node } from "rookery";
import { serve } from "rookery/serve";
import * as v from "valibot";
import { catalog, index, type Lots, rowsOf } from "./catalog.ts";
import { lot } from "./lot.ts";
import { bankVia, payment } from "./payment.ts";
import { userOf } from "./session.ts";

export interface Actors {
  lot: Lots;
  catalog: ByKey<typeof catalog>;
  payment: ByKey<typeof payment>;
}

export type Api = ReturnType<typeof mount>;

const weekSeconds = 7 * 24 * 3600;
const lotKey = /^[\w-]{1,40}$/;
const cents = v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(1e9));
const lotEvent = v.variant("type", [
  v.object({ type: v.literal("bid"), cents }),
  v.object({
    type: v.literal("offer"),
    title: v.pipe(v.string(), v.trim(), v.nonEmpty(), v.maxLength(80)),
    startCents: cents,
    seconds: v.pipe(v.number(), v.minValue(1), v.maxValue(weekSeconds)),
  }),
]);

/** A second call replaces the machines, and their actors keep their state. `post` sends requests to the bank. */
export function mount(node: Node<Actors>, post: typeof fetch = fetch) {
  // Saved: bidding goes on while the database is down, but a crash loses unsaved bids.
  // Remove `store` to commit each bid before it is confirmed.
  node.host("lot", lot, {
    store: { everyMs: 1000 },
    input: (key) => key,
    index,
    idleMs: 60_000,
    forgetDeletedAfterMs: weekSeconds * 1000,
    replace: true,
  });
  // In memory: all visitors share each list.
  node.host("catalog", catalog, {
    store: false,
    idleMs: 60_000,
    replace: true,
  });
  // Durable: each step is committed, so no crash loses a charge.
  node.host("payment", payment.provide({ actors: { bank: bankVia(post) } }), {
    work: { bank: { timeoutMs: 30_000 } },
    replace: true,
  });

  return serve(node, {
    lot: {
      events: ["offer", "bid"],
      accepts: lotEvent,
      authorize({ operation, key, caller: { name } }) {
        if (!lotKey.test(key)) return false;
        if (operation === "read") return true;
        return name !== undefined && { add: { by: name } };
      },
      view: {
        snapshot({ value, context }) {
          const { title, seller, startCents, endsAtMs, bids } = context;
          return { value, title, seller, startCents, endsAtMs, bids };
        },
        // An error from another node keeps its name, but not its class.
        error: (error) =>
          error instanceof Error && error.name === "Refusal"
            ? error.message
            : undefined,
      },
    },
    catalog: {
      events: [],
      authorize: ({ key }) => key === "open" || key === "closed",
      view: ({ value, context }) => ({
        value,
        rows: rowsOf(context),
        count: context.count,
      }),
    },
    payment: {
      events: [],
      async authorize({ caller, snapshot }) {
        // The winner may subscribe before the charge arrives.
        const bid = (await snapshot())?.context.bid;
        return bid === undefined || bid.by === caller.name;
      },
      view: ({ value }) => ({ value }),
    },
  }, {
    identify: (request: Request) => userOf(request.headers.get("cookie")),
    socket: true,
  });
}
