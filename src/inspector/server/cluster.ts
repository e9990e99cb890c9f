/**
 * Asks all connected nodes at once, and says for each that gives no answer why.
 *
 * @module
 */
import { inTime } from "../../ports/in_time.ts";
import type { Clock } from "../../ports/world.ts";
import type { BusyAnswer, BusyRequest } from "../../protocol/busy.ts";
import { reasonOf } from "../../protocol/general/reason.ts";
import {
  merged,
  type RecentAnswer,
  recentOff,
  type RecentQuery,
  type RecentSwitch,
} from "../../protocol/recent.ts";
import type { NodeProblems, ProblemTable } from "../watch/problems.ts";
import type { InspectorSource } from "../watch/source.ts";
import type { About, NodeOverview } from "./about.ts";

/** Each viewer asks this many nodes every few seconds. For the actors of further ones, the page has a menu. */
const nodesMax = 128, overviewsMax = 32;

/** A node that takes longer is listed as unknown, in ms. For all but an overview, it may wait 2 s for its store. */
const waitMsMax = 3_000, overviewMsMax = 1_000;

/** How long a viewer's last request for busy actors waits, in ms. The node that matters most may be in a long step. */
const lastWaitMs = 8_000;

export interface Cluster {
  readonly clock: Clock;
  /** Nodes whose actors can be shown, this one first. */
  readonly nodes: () => About["nodes"];
  /** The actors of a node, this one by default; undefined if there is no such node. */
  readonly source: (node: string | undefined) => InspectorSource | undefined;
}

/** Leaves out only the nodes that have disconnected or don't run Rookery, such as those of Elixir. */
export async function overviewsOf(
  { clock, nodes, source }: Cluster,
): Promise<readonly NodeOverview[]> {
  const answers = await Promise.all(
    nodes().map(async ({ name: node }, at): Promise<NodeOverview[]> => {
      const none = { rows: [], count: 0, node };
      if (at >= overviewsMax) return [{ ...none, unknown: "not asked" }];
      try {
        const asked = source(node)?.overview?.();
        const late = (): NodeOverview => ({ ...none, unknown: "no answer" });
        const overview = await inTime(clock, overviewMsMax, asked, late);
        return overview ? [{ ...overview, node }] : [];
      } catch (error) {
        if (!Object(error).isDisabled) return [];
        return [{ ...none, unknown: "no inspector" }];
      }
    }),
  );
  return answers.flat();
}

/** A node without an answer is listed as unknown. A program that is no node has no entry. */
export async function problemsOf(
  cluster: Cluster,
  hasStacks: boolean,
): Promise<readonly NodeProblems[]> {
  const answers = await askNodes(
    cluster,
    async (source) => await source.problems?.(),
  );
  return answers.map(([node, answer]) =>
    typeof answer === "string"
      ? { node, rows: [], unlisted: 0, unknown: answer }
      : { ...hasStacks ? answer : withoutStacks(answer), node }
  );
}

function withoutStacks({ rows, unlisted }: ProblemTable): ProblemTable {
  return { rows: rows.map(({ stack: _, ...row }) => row), unlisted };
}

export async function busyOf(
  cluster: Cluster,
  request: BusyRequest,
): Promise<BusyAnswer> {
  const answers = await askNodes(
    cluster,
    async (source) => await source.busy?.(request),
    request.isLast ? lastWaitMs : undefined,
  );
  const rows = answers.flatMap(([node, it]) =>
    typeof it === "string" ? [] : it.rows.map((row) => ({ ...row, node }))
  );
  const nodes = answers.map(([node, it]) => {
    if (typeof it === "string") return { node, unknown: it };
    const { rows: _rows, ...load } = it;
    return { ...load, node };
  });
  return { rows, nodes };
}

/** A node without an answer is listed as unknown. */
export async function recentOf(
  cluster: Cluster,
  query: RecentQuery,
): Promise<RecentAnswer> {
  const answers = await askNodes(cluster, async (source) => {
    const askedAtMs = cluster.clock.wallMs();
    const table = await source.recent?.(query);
    if (!table) return table === null ? recentOff : undefined;
    // A clock is trusted unless the round trip proves it wrong.
    const nowMs = cluster.clock.wallMs();
    const isRight = table.nowMs >= askedAtMs - 1 && table.nowMs <= nowMs + 1;
    return { table, shiftMs: isRight ? 0 : nowMs - table.nowMs };
  });
  return merged(
    answers.map(([node, answer]) =>
      typeof answer === "string"
        ? [node, answer]
        : [node, answer.table, answer.shiftMs]
    ),
  );
}

export async function switchRecent(
  cluster: Cluster,
  on: boolean,
  withDetails: boolean,
): Promise<RecentSwitch> {
  const answers = await askNodes(cluster, async (source) => {
    const isOn = await source.switchRecent?.(on, withDetails);
    return isOn === undefined ? undefined : { isOn };
  });
  const nodes = answers.map(([node, answer]) =>
    typeof answer === "string" ? { node, unknown: answer } : { node, ...answer }
  );
  return { nodes };
}

/**
 * Returns each node's name with its answer, or with a sentence that says why it has none. A program that is no node answers
 * undefined, and has no entry.
 */
async function askNodes<Answer>(
  { clock, nodes, source }: Cluster,
  ask: (source: InspectorSource) => Promise<Answer | undefined>,
  waitMs: number = waitMsMax,
): Promise<readonly (readonly [string, Answer | string])[]> {
  const whyUnknown = (error: unknown): string =>
    error instanceof Error ? error.message : reasonOf(error);
  const answers: (readonly [string, Answer | string])[][] = await Promise.all(
    nodes().map(async ({ name }, at) => {
      const found = source(name);
      const asked = at < nodesMax
        ? found && ask(found).catch(whyUnknown)
        : `Only ${nodesMax} nodes are asked`;
      const late = (): string => "It does not respond";
      const answer = await inTime(clock, waitMs, asked, late);
      return answer === undefined ? [] : [[name, answer] as const];
    }),
  );
  return answers.flat();
}
