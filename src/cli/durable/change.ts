/**
 * `rookery durable retry` and `rookery durable delete`. Nodes that run the actors notice within seconds.
 *
 * @module
 */
import {
  deleteChild,
  deletionOf,
  isDeleted,
} from "../../durable/format/deletion.ts";
import { parseRecord } from "../../durable/format/record.ts";
import { retryOf } from "../../durable/operate/retry.ts";
import { checkRetry, StepRefused } from "../../durable/steps/named_retry.ts";
import type { Append, DurableStore, StoredActor } from "../../ports/store.ts";
import type { RetryOptions, StoreOptions } from "../options/durable.ts";
import { printJson } from "../options/json.ts";
import { UsageError } from "../options/secret.ts";
import { waitingIn } from "../step_lines.ts";
import { printError, storeCodes, useStore } from "./store.ts";

/** A busy actor may win the race to its row several times. */
const attemptsMax = 100;

/** Actors found at once. */
const pageSize = 500;

export async function retry(
  ids: readonly string[],
  options: RetryOptions,
): Promise<number> {
  const { all, step, json = false } = options;
  if ((all === undefined) === (ids.length === 0)) {
    throw new UsageError("Name the actors to retry, or pass --all <type>");
  }
  return await useStore(options, async (store) => {
    const parked = all === undefined ? ids : await parkedOf(store, all);
    const change: Change = async (id, stored) => {
      if (step) {
        checkRetry(id, step, await waitingIn(store, id, undefined, step));
      }
      return retryOf(id, stored, Date.now(), step);
    };
    return await changeAll(store, parked, change, "is not parked", json);
  });
}

export async function deleteActors(
  ids: readonly string[],
  { json = false, ...source }: StoreOptions,
): Promise<number> {
  const change: Change = (id, stored) =>
    isDeleted(stored)
      ? undefined
      : deletionOf(id, stored, stored.writer, Date.now());
  return await useStore(
    source,
    (store) => changeAll(store, ids, change, "doesn't exist", json),
  );
}

async function parkedOf(
  store: DurableStore,
  type: string,
): Promise<readonly string[]> {
  const ids: string[] = [];
  let page;
  do {
    const after = ids.at(-1);
    page = await store.list({
      type,
      status: "parked",
      limit: pageSize,
      ...(after !== undefined && { after }),
    });
    ids.push(...page.map(({ id }) => id));
  } while (page.length === pageSize);
  return ids;
}

/** Returns the new state of an actor; undefined if there is nothing to do. Throws `StepRefused` to leave this actor alone. */
type Change = (
  id: string,
  stored: StoredActor,
) => Append | undefined | Promise<Append | undefined>;

/** Changes actors, prints how many, and returns the exit code. Errors call it `problem` if there is nothing to do. */
async function changeAll(
  store: DurableStore,
  ids: readonly string[],
  change: Change,
  problem: string,
  json: boolean,
): Promise<number> {
  const changed: string[] = [];
  for (const id of ids) {
    const outcome = await changeOne(store, id, change).catch((error) => {
      if (error instanceof StepRefused) return error;
      throw error;
    });
    if (outcome === "changed") changed.push(id);
    else if (outcome instanceof StepRefused) printError(outcome.message);
    else {
      printError(
        outcome === "busy"
          ? `${id} is too busy. Try again`
          : `${id} ${problem}`,
      );
    }
  }
  if (json) printJson(changed);
  else console.log(`${changed.length} of ${ids.length} actors`);
  return changed.length === ids.length ? storeCodes.ok : storeCodes.failed;
}

async function changeOne(
  store: DurableStore,
  id: string,
  change: Change,
): Promise<"changed" | "unchanged" | "busy"> {
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    const stored = await store.load(id);
    const next = stored && await change(id, stored);
    if (!next) return "unchanged";
    const [isAccepted] = await store.append([next]);
    if (!isAccepted) continue;
    if (next.status === "deleted") {
      // Only a node that hosts the parent's type would pass the deletion on, and there may be none any more.
      const { children = [] } = parseRecord(stored.state).bookkeeping;
      for (const child of children) {
        await deleteChild(store, child.id, Date.now());
      }
    }
    return "changed";
  }
  return "busy";
}
