/**
 * Collects the problems of all connected nodes.
 *
 * @module
 */
import { reasonOf } from "../../protocol/general/reason.ts";
import type { NodeProblems, ProblemTable } from "../watch/problems.ts";
import type { Cluster } from "./overviews.ts";

/** Each viewer asks this many nodes every few seconds. */
const nodesMax = 128;

/** In ms. A node may wait 2 s for its store. */
const waitMsMax = 3_000;

/** A node without an answer is listed as unknown. A program that is no node has no entry. */
export async function problemsOf(
  { clock, nodes, source }: Cluster,
  hasStacks: boolean,
): Promise<readonly NodeProblems[]> {
  const late = Promise.withResolvers<string>();
  const timer = clock.setTimeout(
    () => late.resolve("It does not respond"),
    waitMsMax,
  );
  const answers = await Promise.all(
    nodes().map(async ({ name: node }, at) => {
      const asked = at < nodesMax
        ? source(node)?.problems?.().catch(whyUnknown)
        : `Only ${nodesMax} nodes are asked`;
      const answer = await Promise.race([asked, late.promise]);
      if (answer === undefined) return [];
      if (typeof answer === "string") {
        return [{ node, rows: [], unlisted: 0, unknown: answer }];
      }
      return [{ ...hasStacks ? answer : withoutStacks(answer), node }];
    }),
  );
  clock.clearTimeout(timer);
  return answers.flat();
}

function whyUnknown(error: unknown): string {
  if (Object(error).refusal === "malformed") {
    return "It runs a release before 0.7.0. Read its log";
  }
  return error instanceof Error ? error.message : reasonOf(error);
}

function withoutStacks({ rows, unlisted }: ProblemTable): ProblemTable {
  return { rows: rows.map(({ stack: _, ...row }) => row), unlisted };
}
