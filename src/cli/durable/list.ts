/**
 * `rookery durable list` and `rookery durable counts`.
 *
 * @module
 */
import { partsOf } from "../../durable/format/message.ts";
import { loadWhole } from "../../durable/store/backlog_reads.ts";
import { parseRecord } from "../../durable/format/record.ts";
import { withoutUrlSecrets } from "../../protocol/general/password.ts";
import { parkedReason } from "../../durable/operate/retry.ts";
import type {
  DurableStore,
  Listed,
  ListQuery,
  StoredActor,
  StoredStatus,
} from "../../ports/store.ts";
import { storedTypes } from "../../durable/operate/stored_check.ts";
import { printJson } from "../options/json.ts";
import { UsageError } from "../options/secret.ts";
import { shellWord } from "../shell_word.ts";
import { tableLines } from "../table.ts";
import { keyPrefixOf } from "./names.ts";
import { type StoreOptions, useStore } from "./store.ts";
import { printLines, timeText } from "./text.ts";
import type { Waiting } from "../../api/durable_waiting.ts";
import { waitingOf } from "../../durable/operate/waiting.ts";
import { waitingJson } from "../../http/bodies/waiting_json.ts";

export interface ListOptions extends StoreOptions {
  readonly state?: string;
  readonly status?: string;
  readonly key?: string;
  readonly order?: string;
  readonly after?: string;
  readonly limit?: number;
}

const statuses: readonly string[] = ["active", "done", "parked"];

/** With the header and a line about the next page, this fits into 24 lines. */
const limitDefault = 20;

export async function list(
  type: string | undefined,
  options: ListOptions,
): Promise<number> {
  const { state, status, key, limit = limitDefault, json } = options;
  if (status !== undefined && !statuses.includes(status)) {
    throw new UsageError(
      `Unknown status ${JSON.stringify(status)}. Use active, done or parked`,
    );
  }
  const start = startOf(type, options);
  return await useStore(options, async (store) => {
    const listed = await store.list({
      ...(type !== undefined && { type }),
      ...(state !== undefined && { value: state }),
      ...(status !== undefined && { status: status as StoredStatus }),
      ...(key !== undefined &&
        { keyPrefix: await keyPrefixOf(store, type, key) }),
      ...start,
      limit,
    });
    const actors = await Promise.all(
      listed.map((actor) => withReason(store, actor)),
    );
    if (json) printJson(actors.map(jsonOf));
    else {
      const columns = ["actor", "status", "state", "changed", "next"];
      const nowMs = Date.now();
      const rows = actors.map(({ id, value, changedAtMs, ...actor }) => [
        ...[
          id,
          actor.status,
          actor.isParkedFunction ? "" : value,
          timeText(changedAtMs, nowMs),
        ],
        actor.reason ?? (isIdle(actor.waiting) ? "" : actor.waiting.text),
      ]);
      printLines(tableLines(columns, rows));
      if (actors.length === limit && limit > 0) {
        console.log(`Next page: --after ${shellWord(placeOf(actors.at(-1)!))}`);
      }
    }
  });
}

/** Whether there is nothing to say about what comes next. Operators must see waiting events and callers before a rollback. */
function isIdle(waiting: Waiting): boolean {
  return ["nothing", "event"].includes(waiting.for) && !waiting.postponed &&
    !waiting.owedReplies && !("error" in waiting);
}

/** In a list by time, `--after` has the time, a slash and the id. */
function startOf(
  type: string | undefined,
  { order, after }: ListOptions,
): Pick<ListQuery, "order" | "after" | "afterUs"> {
  if (order === undefined) return after === undefined ? {} : { after };
  if (order !== "newest" && order !== "oldest") {
    throw new UsageError(
      `Unknown order ${JSON.stringify(order)}. Use newest or oldest`,
    );
  }
  if (type === undefined) throw new UsageError("--order needs a type");
  if (after === undefined) return { order };
  const [, time, id] = /^(\d{1,16})\/(.*)$/s.exec(after) ?? [];
  if (id?.startsWith(`${type}/`)) {
    return { order, after: id, afterUs: Number(time) };
  }
  throw new UsageError(
    "With --order, --after takes what the page before has printed",
  );
}

function placeOf({ id, sinceUs }: Pick<Listed, "id" | "sinceUs">): string {
  return sinceUs === undefined ? id : `${sinceUs}/${id}`;
}

type Actor = Listed & {
  readonly reason: string | undefined;
  readonly waiting: Waiting;
  readonly isParkedFunction: boolean;
};

/** Adds what an actor waits for, and why it is parked. */
async function withReason(store: DurableStore, actor: Listed): Promise<Actor> {
  const stored = await loadWhole(store, actor.id);
  return {
    ...actor,
    reason: stored && parkedReason(stored),
    waiting: waitingOf(actor.id, stored, Date.now()),
    isParkedFunction: isParkedFunction(actor, stored),
  };
}

/** A hosted function is stored in the state `running` until it is done. Tables leave that out once it is parked. */
function isParkedFunction(
  { id, status, value }: Listed,
  stored: StoredActor | undefined,
): boolean {
  if (status !== "parked" || value !== "running" || !stored) return false;
  // The command has no machines. That of a function has one child, whose id and logic are named after the type.
  const [type] = partsOf(id);
  const { children = {} } = parseRecord(stored.state).machine?.snapshot ?? {};
  return Object.keys(children).length === 1 && children[type]?.src === type;
}

async function stateOf(
  store: DurableStore,
  { type, status, state }: {
    type: string;
    status: StoredStatus;
    state: string;
  },
): Promise<string> {
  if (status !== "parked") return state;
  const [actor] = await store.list({ type, status, value: state, limit: 1 });
  return actor && isParkedFunction(actor, await store.load(actor.id))
    ? ""
    : state;
}

function jsonOf({ id, status, value, reason, ...actor }: Actor) {
  return {
    id,
    status,
    state: value,
    changed_at_ms: actor.changedAtMs,
    due_at_ms: actor.dueAtMs,
    node: actor.writer,
    waiting: waitingJson(actor.waiting),
    ...(reason !== undefined && { reason: withoutUrlSecrets(reason) }),
    ...(actor.sinceUs !== undefined && { after: placeOf({ id, ...actor }) }),
  };
}

export async function counts(
  type: string | undefined,
  options: StoreOptions,
): Promise<number> {
  return await useStore(options, async (store) => {
    const types = type === undefined ? await storedTypes(store) : [type];
    const rows = [];
    for (const type of types) {
      const groups = [...await store.counts(type)]
        .sort((a, b) => b.count - a.count);
      for (const { status, value, count } of groups) {
        rows.push({ type, status, state: value, count });
      }
    }
    if (options.json) printJson(rows);
    else {
      const columns = ["type", "status", "state", "actors"];
      const cells = await Promise.all(rows.map(async (row) => [
        ...[row.type, row.status, await stateOf(store, row), row.count],
      ]));
      printLines(tableLines(columns, cells));
    }
  });
}
