/**
 * Tells operators how far the functions of an actor have come. It runs nothing.
 *
 * @module
 */
import type {
  StepsProgress,
  StepStatus,
} from "../../api/durable_step_status.ts";
import type { StoredActor } from "../../ports/store.ts";
import { waitUpTo } from "../../ports/wait_up_to.ts";
import type { Clock } from "../../ports/world.ts";
import { reasonOf } from "../../protocol/general/reason.ts";
import { restore } from "../../wire/values/decode.ts";
import { shownName } from "../actor/notes.ts";
import { DUE_NOW } from "../format/codes.ts";
import { TRYING } from "../../statecharts/failures.ts";
import { ENDLESS, PAGE_ENTRIES, STEPS_PREFIX } from "../format/logs.ts";
import { parseRecord } from "../format/record.ts";
import { childrenIn, hasEnded } from "../../statecharts/stored_machine.ts";
import { type LogAccess, queryAfter } from "../store/log_access.ts";
import { type Entry, type Running, StepRecord, type Tried } from "./record.ts";
import { runningOn } from "./running_steps.ts";

/** How many steps are listed. */
const STEPS_MAX = 200;

/** An error may refer to actors, which its text doesn't need. */
const unlinked = {
  write: (): undefined => undefined,
  read: (): object => ({}),
};

export interface StepsQuery {
  /** Steps that are listed however many there are. */
  readonly wanted?: readonly string[] | undefined;
  /** When to give up reading, by `nowMs`. */
  readonly limit?: { readonly clock: Clock; readonly untilMs: number };
}

/** A function that has not finished. */
interface Standing {
  readonly work: string;
  readonly record: StepRecord;
  readonly running: ReadonlyMap<string, Running>;
  /** Whether it waits for a retry. */
  readonly hasFailed: boolean;
}

/** Resolves to no fields unless the actor has a function that has not finished. Never rejects. */
export async function progressOf(
  id: string,
  stored: StoredActor | undefined,
  logs: LogAccess | undefined,
  query: StepsQuery = {},
): Promise<StepsProgress> {
  if (!stored || !logs) return {};
  try {
    const standings = await standingsOf(id, stored, logs, query);
    if (standings.length === 0) return {};
    return summaryOf(standings, new Set(query.wanted));
  } catch (error) {
    // What the state says is still worth an answer.
    return { stepsError: reasonOf(error) };
  }
}

async function standingsOf(
  id: string,
  stored: StoredActor,
  logs: LogAccess,
  query: StepsQuery,
): Promise<readonly Standing[]> {
  const { machine, bookkeeping: { steps, started } } = parseRecord(
    stored.state,
  );
  if (!machine || !steps) return [];
  const isHeld = stored.head?.holder !== null && stored.dueAtMs === DUE_NOW;
  const starts = new Map(isHeld ? started : []), effectIds = new Set(steps);
  const all = [...childrenIn(machine.snapshot)].map(([, child]) => child)
    .filter((child) => effectIds.has(child.effectId!) && !hasEnded(child));
  return await Promise.all(all.map(async ({ effectId, src }) => {
    const own = machine.failures?.[effectId!],
      here = runningOn(logs, effectId!);
    const record = here?.record ?? await read(id, effectId!, logs, query);
    // A slow attempt of an earlier run was interrupted.
    const startMs = starts.get(effectId!) ?? Infinity;
    const running = here?.all ??
      new Map([...record.slow].filter(([, { sinceMs }]) => sinceMs >= startMs));
    const hasFailed = !here && own !== undefined && own.retryAtMs !== TRYING &&
      own.output === undefined && !own.requeued;
    return { work: shownName(src), record, running, hasFailed };
  }));
}

async function read(
  id: string,
  effectId: string,
  logs: LogAccess,
  { limit }: StepsQuery,
): Promise<StepRecord> {
  const record = new StepRecord(), name = STEPS_PREFIX + effectId;
  let query = {
    id,
    name,
    after: 0,
    before: ENDLESS,
    tail: ENDLESS,
    limit: PAGE_ENTRIES,
  };
  while (query.after + 1 < query.before) {
    const reading = logs.read(query);
    if (limit) {
      const leftMs = Math.max(0, limit.untilMs - limit.clock.nowMs());
      if (!await waitUpTo(reading, leftMs, limit.clock, leftMs)) {
        throw new Error("that takes too long. Use `rookery durable why`");
      }
    }
    const page = await reading;
    for (const body of page.bodies) record.add(entryIn(body));
    // Entries that arrive meanwhile are left out, so that the reading ends.
    const before = Math.min(query.before, page.last + 1);
    query = { ...queryAfter(query, page), before };
  }
  return record;
}

/** Results can be large, and aren't shown. Earlier releases stored no text beside an error, so that is decoded. */
function entryIn(body: string): Entry {
  const entry: Entry = JSON.parse(body), [name, kind] = entry;
  if (kind === "done") return [name, kind, undefined];
  if (entry[1] !== "failed") return entry;
  return entry[3]
    ? [name, "failed", undefined, entry[3]]
    : [name, "failed", restore(entry[2], unlinked)];
}

function summaryOf(
  standings: readonly Standing[],
  wanted: ReadonlySet<string>,
): StepsProgress {
  const lists = standings.map(statusesOf), all = lists.flat();
  const blamed = standings.flatMap((standing, at) =>
    lists[at]!.filter(({ name }) => name === blamedIn(standing))
  );
  const pausing = all.filter(({ status }) => status === "pausing");
  const step = blamed[0] ?? all.find(({ status }) => status === "running") ??
    pausing.toSorted((a, b) => a.atMs! - b.atMs!)[0];
  // The latest steps are kept, and finished ones only if there is room.
  const rank = ({ status }: StepStatus): number => Number(status !== "done");
  const kept = new Set(
    all.toSorted((a, b) => rank(a) - rank(b)).slice(-STEPS_MAX),
  );
  const steps = all.filter((each) => kept.has(each) || wanted.has(each.name));
  const stepsOmitted = all.length - steps.length;
  return {
    ...(step && { step }),
    steps,
    ...(stepsOmitted > 0 && { stepsOmitted }),
  };
}

function blamedIn({ record, hasFailed }: Standing): string | undefined {
  if (!hasFailed) return undefined;
  if (record.closing) return record.closing.blamed;
  // Earlier releases forgot a failure as soon as the function failed.
  return record.strayed ?? record.forgotten.keys().next().value;
}

function statusesOf(
  { work, record, running, hasFailed }: Standing,
): readonly StepStatus[] {
  const { closing, outcomes, forgotten, pauses } = record;
  const open = new Set(closing?.open);
  const repair = hasFailed && { canRetry: true } as const;
  // A run may have failed before it could repeat these.
  const unrepeated = hasFailed ? forgotten.values() : [];
  const ended = [...outcomes.values(), ...unrepeated].map(
    (each): StepStatus => {
      const { name, kind: status } = each;
      if (status === "done") return { name, work, status };
      const isFinal = hasFailed && closing !== undefined && !open.has(name) &&
        outcomes.has(name);
      const { about = { failures: 1, reason: reasonOf(each.value) } } = each;
      const tried = attemptOf(about);
      return {
        name,
        work,
        status,
        ...tried,
        ...(isFinal && { isFinal }),
        ...repair,
        ...(hasFailed && name === record.strayed && { canAccept: true }),
      };
    },
  );
  const pausing = [...pauses].filter(([name]) => !running.has(name))
    .map(([name, pause]): StepStatus => {
      const known = { name, work, ...attemptOf(pause) };
      return repair
        ? { ...known, status: "failed", ...repair }
        : { ...known, status: "pausing", atMs: pause.untilMs };
    });
  const trying = running.values().map((each): StepStatus => {
    const { name, failures, sinceMs } = each;
    const tried = { ...attemptOf(each), attempt: failures + 1 };
    return { name, work, status: "running", ...tried, sinceMs };
  });
  return [...ended, ...pausing, ...trying];
}

function attemptOf(
  { failures, attempts, reason }: Tried,
): Pick<StepStatus, "attempt" | "attempts" | "error"> {
  return {
    attempt: failures,
    ...(attempts !== undefined && { attempts }),
    ...(reason !== undefined && { error: reason }),
  };
}
