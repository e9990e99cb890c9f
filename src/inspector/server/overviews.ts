/**
 * Collects the program's actors from the nodes of a cluster.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";
import type { InspectorSource } from "../watch/source.ts";
import type { About, NodeOverview } from "./about.ts";

/** Each viewer asks this many nodes every few seconds. The page's menu leads to the others. */
const nodesMax = 32;

/** A node that takes longer is listed as unknown, in ms. */
const waitMsMax = 1_000;

export interface Cluster {
  readonly clock: Pick<Clock, "setTimeout" | "clearTimeout">;
  readonly nodes: () => About["nodes"];
  readonly source: (node: string) => InspectorSource | undefined;
}

/** Leaves out only the nodes that have disconnected or don't run Rookery, such as those of Elixir. */
export async function overviewsOf(
  { clock, nodes, source }: Cluster,
): Promise<readonly NodeOverview[]> {
  const none = { rows: [], count: 0 };
  const late = Promise.withResolvers<Omit<NodeOverview, "node">>();
  const timer = clock.setTimeout(
    () => late.resolve({ ...none, unknown: "no answer" }),
    waitMsMax,
  );
  const answers = await Promise.all(
    nodes().map(async ({ name: node }, at): Promise<NodeOverview[]> => {
      if (at >= nodesMax) return [{ ...none, node, unknown: "not asked" }];
      try {
        const asked = source(node)?.overview?.();
        const overview = await Promise.race([asked, late.promise]);
        return overview ? [{ ...overview, node }] : [];
      } catch (error) {
        if (!Object(error).isDisabled) return [];
        return [{ ...none, node, unknown: "no inspector" }];
      }
    }),
  );
  clock.clearTimeout(timer);
  return answers.flat();
}
