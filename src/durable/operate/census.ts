/**
 * Counts and finds the actors in a store that need attention.
 *
 * @module
 */
import type { TypeCensus } from "../../metrics/durable_counters.ts";
import type { DurableStore, Listed, ListQuery } from "../../ports/store.ts";
import { failingTerms } from "../actor/terms.ts";
import type { HostedType } from "../actor/hosted_type.ts";
import { isLimited } from "../actor/policy.ts";
import { parseRecord } from "../format/record.ts";
import { storeReason } from "../store/health.ts";

/** Actors that a search for the oldest reads at once, and at most. An index by time would slow every event down. */
const PAGE = 2_000, SEARCHED_MAX = 200_000;

const failing = { status: "active", terms: failingTerms } as const;

/** Yields the actors that a query selects, `limit` at a time. The last page has fewer. */
export async function* pagesOf(
  store: DurableStore,
  query: ListQuery,
): AsyncGenerator<readonly Listed[], void, void> {
  for (let after: string | undefined = ""; after !== undefined;) {
    const page: readonly Listed[] = await store.list({ ...query, after });
    yield page;
    after = page[query.limit - 1]?.id;
  }
}

/** The number of actors whose attempts fail, and that aren't parked. A store without searches doesn't know any. */
export async function countFailing(
  store: DurableStore,
  type: string,
  value?: string,
): Promise<number> {
  return await store.countMatches?.(type, {
    ...failing,
    ...(value !== undefined && { values: [value] }),
  }) ?? 0;
}

/** Lists the actors that are failing or parked. */
export async function listStuck(
  store: DurableStore,
  query: ListQuery,
): Promise<readonly Listed[]> {
  const found = await Promise.all([
    store.countMatches ? store.list({ ...query, ...failing }) : [],
    store.list({ ...query, status: "parked" }),
  ]);
  const byId = new Map(found.flat().map((actor) => [actor.id, actor]));
  return [...byId.values()].sort((a, b) => a.id < b.id ? -1 : 1).slice(
    0,
    query.limit,
  );
}

/** For each state value, the unfinished actor that hasn't changed for the longest time. */
export async function findOldest(
  store: DurableStore,
  type: string,
): Promise<
  { readonly actors: readonly Listed[]; readonly isComplete: boolean }
> {
  const oldest = new Map<string, Listed>();
  let isComplete = true;
  for (const status of ["parked", "active"] as const) {
    let seen = 0;
    for await (const page of pagesOf(store, { type, status, limit: PAGE })) {
      for (const actor of page) {
        const knownMs = oldest.get(actor.value)?.changedAtMs ?? Infinity;
        if (actor.changedAtMs < knownMs) oldest.set(actor.value, actor);
      }
      if ((seen += page.length) < SEARCHED_MAX) continue;
      isComplete = false;
      break;
    }
  }
  return { actors: [...oldest.values()], isComplete };
}

export async function takeCensus(
  store: DurableStore,
  types: ReadonlyMap<string, HostedType>,
): Promise<readonly TypeCensus[]> {
  const all: TypeCensus[] = [];
  for (const [type, { work = {} }] of types) {
    const waiting = new Map<string, number>();
    for (const [name, policy] of Object.entries(work)) {
      if (store.countWaiting && isLimited(policy)) {
        waiting.set(name, await store.countWaiting(`${type}/${name}`));
      }
    }
    const parked = await store.countMatches?.(type, { status: "parked" }) ??
      (await store.counts(type)).reduce(
        (sum, { status, count }) => status === "parked" ? sum + count : sum,
        0,
      );
    all.push({
      type,
      waiting,
      parked,
      ...parked > 0 && { parkedBy: await parkingError(store, type) },
      failing: await countFailing(store, type),
    });
  }
  return all;
}

/** The error that has parked the first such actor of a type. */
async function parkingError(
  store: DurableStore,
  type: string,
): Promise<string | undefined> {
  try {
    const [first] = await store.list({ type, status: "parked", limit: 1 });
    const stored = first && await store.load(first.id);
    return stored && parseRecord(stored.state).bookkeeping.failures?.reason;
  } catch (error) {
    // One unreadable state must not hide the counts of all types.
    return `its state can't be read: ${storeReason(error)}`;
  }
}
