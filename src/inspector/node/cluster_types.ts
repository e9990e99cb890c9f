/**
 * Lets a node show the types that only other nodes host. It asks one of their hosts, and takes over the charts.
 *
 * @module
 */
import { partsOf } from "../../durable/format/message.ts";
import { savedEntry, typeOfEntry } from "../../protocol/keyed/entries.ts";
import type { Directory } from "../../protocol/messaging/directory.ts";
import { reasonOf } from "../../protocol/general/reason.ts";
import { getOrInsert } from "../../wire/built_ins.ts";
import type {
  DurableAnswers,
  DurableDetail,
  DurableRequest,
  DurableType,
} from "../watch/durable.ts";
import type { Json } from "../watch/frame.ts";
import { fromHost, hostMs, type Peers } from "./peers.ts";

/** Hosts that are asked for a type, one after the other, until one answers. */
const askedMax = 2;

/** How long each may take, in ms. To count keys, it waits for the other hosts itself. */
const typesMs = 2 * hostMs;

export interface ClusterNode extends Peers {
  /** The name of this node. */
  readonly name: string;
  readonly directory: Pick<Directory, "hosts" | "hosted">;
  /** Fetches the chart with this key on another node, and resolves to its key on this one. */
  adoptChart(node: string, key: string): Promise<string | undefined>;
}

/** @param own Answers for the types of this node, and for all keys in memory. */
export function withClusterTypes(
  cluster: () => ClusterNode,
  own: DurableAnswers,
): DurableAnswers {
  return async (request, chartOf) => {
    const node = cluster();
    if (request.what === "types" && request.inCluster) {
      const types = await Promise.all([
        own(request, chartOf),
        otherTypes(node, request.withKeyed),
      ]);
      return (types.flat() as DurableType[]).map((type) =>
        hostsOf(node, savedEntry(type.name)).length > 0
          ? { ...type, isSaved: true }
          : type
      ) as unknown as Json;
    }
    const host = durableHostOf(node, request);
    if (host === undefined) return await own(request, chartOf);
    const answer = await node.ask(host, request);
    if (request.what !== "actor" || !answer) return answer;
    const detail = answer as unknown as DurableDetail;
    return await withOwnChart(node, host, detail) as unknown as Json;
  };
}

/** Undefined unless the request is about the stored actors of a type that only other nodes host. */
function durableHostOf(
  node: ClusterNode,
  request: DurableRequest,
): string | undefined {
  // Each node counts its own pages.
  if (request.what === "types" || request.what === "pages") return undefined;
  if (request.what === "top" && request.isLocal) return undefined;
  const type = "id" in request ? partsOf(request.id)[0] : request.type;
  const savers = ["list", "save", "top"].includes(request.what)
    ? hostsOf(node, savedEntry(type))
    : [];
  const hosts = [...hostsOf(node, type), ...savers];
  return hosts.includes(node.name) ? undefined : hosts[0];
}

function otherTypes(
  node: ClusterNode,
  withKeyed: boolean | undefined,
): Promise<readonly DurableType[]> {
  // Entries of durable types have their names. All other entries have a slash.
  const listed = node.directory.hosted().map((entry) => ({
    name: typeOfEntry(entry) ?? entry,
    isKeyed: typeOfEntry(entry) !== undefined,
    hosts: hostsOf(node, entry),
  })).filter(({ name, isKeyed }) =>
    !name.includes("/") && (withKeyed || !isKeyed)
  );
  const answers = new Map<string, Promise<Json>>();
  const typeOn = async (host: string, name: string): Promise<DurableType> => {
    const types = await getOrInsert(
      answers,
      host,
      () => node.ask(host, { what: "types", withKeyed }),
    ) as unknown as readonly DurableType[];
    const type = types.find((one) => one.name === name);
    if (!type) throw new Error(`${host} doesn't list ${name}`);
    return await withOwnChart(node, host, type);
  };
  // Nodes may disagree on whether a type has a store, which gives it two entries.
  const others = [...Map.groupBy(listed, ({ name }) => name).values()]
    .filter((all) => !all.some(({ hosts }) => hosts.includes(node.name)))
    .map(([first]) => first!).sort((a, b) => a.name < b.name ? -1 : 1);
  return Promise.all(others.map(async ({ name, isKeyed, hosts }) => {
    let problem = "";
    for (const host of hosts.slice(0, askedMax)) {
      try {
        const asked = typeOn(host, name);
        const type = await fromHost(node.clock, host, asked, typesMs);
        return { ...type, isRemote: true };
      } catch (error) {
        problem = reasonOf(error);
      }
    }
    const kind = isKeyed && { keyCount: 0 };
    return { name, ...kind, counts: [], isRemote: true, problem };
  }));
}

function hostsOf({ directory }: ClusterNode, entry: string): readonly string[] {
  return [...new Set(directory.hosts(entry).map(({ node }) => node))].sort();
}

async function withOwnChart<Answer extends { readonly chart?: string }>(
  node: ClusterNode,
  host: string,
  answer: Answer,
): Promise<Answer> {
  if (answer.chart === undefined) return answer;
  return { ...answer, chart: await node.adoptChart(host, answer.chart) };
}
