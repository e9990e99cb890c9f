/**
 * Places where nodes are listed, and how the nodes that are found there are called.
 *
 * @module
 */
import type { LookupEvent } from "../../ports/world.ts";
import { hostOf } from "./allow.ts";
import { pollingMs } from "./discovery_settings.ts";
import type { ResolvedDistribution } from "./settings.ts";

type Listed = ResolvedDistribution["connect"];
type Place = Extract<Listed[number], { readonly api: string }>;
type FindNodes = Extract<Listed[number], () => unknown>;

/** The nodes that the settings list by their own names. */
export function namedNodes(connect: Listed): readonly string[] {
  return connect.filter((entry) => typeof entry === "string");
}

/** A place to look at regularly. */
export type NodeSource =
  & {
    /** Its last part in the path of its actor. */
    readonly id: string;
    /** What reports call it. */
    readonly source: string;
    readonly intervalMs: number;
    /** Whether the settings give that interval. Otherwise it is shorter while the node searches for its cluster. */
    readonly isIntervalSet: boolean;
  }
  & (
    | {
      readonly type: "dns" | "srv";
      readonly name: string;
      readonly basename: string;
    }
    | {
      readonly type: "epmd";
      readonly host: string;
      /** If given, only the node with this name counts. */
      readonly only: string | undefined;
    }
    | { readonly type: "kubernetes"; readonly pods: PodQuery }
    | { readonly type: "function"; readonly find: FindNodes }
  );

/** What to ask the API of Kubernetes, and how the nodes in the pods are called. */
export interface PodQuery
  extends
    Pick<Place, "api" | "mode" | "namespace" | "service" | "cluster_domain"> {
  readonly selector: string;
  readonly basename: string;
}

/** The places in the settings of the node `own`. The same place with the same `node_basename` counts once. */
export function nodeSources(
  connect: Listed,
  own: string,
): readonly NodeSource[] {
  const sources = connect.filter((entry) => typeof entry !== "string")
    .map((entry, index) =>
      typeof entry === "function"
        ? functionSource(entry, index + 1)
        : placeSource(entry, own)
    );
  const distinct = new Map(sources.map((each) => [keyOf(each), each]));
  return [...Map.groupBy(distinct.values(), ({ id }) => id).values()].flatMap((
    alike,
  ) => alike.length > 1 ? alike.map(numbered) : alike);
}

function keyOf(source: NodeSource): string {
  if (source.type !== "kubernetes") return source.id;
  return JSON.stringify({ ...source.pods, polling_interval: undefined });
}

/** Tells apart places with the same selector. */
function numbered(place: NodeSource, index: number): NodeSource {
  const namespace = place.type === "kubernetes" && place.pods.namespace;
  const source = `${place.source} (${index + 1}${
    namespace ? `, in ${namespace}` : ""
  })`;
  return { ...place, id: `${place.id}:${index + 1}`, source };
}

function functionSource(find: FindNodes, number: number): NodeSource {
  const source = find.name === "" ? `function ${number}` : find.name;
  const id = `function:${number}`;
  return { type: "function", id, source, ...intervalOf(undefined), find };
}

function intervalOf(
  givenMs: number | undefined,
): Pick<NodeSource, "intervalMs" | "isIntervalSet"> {
  return {
    intervalMs: givenMs ?? pollingMs,
    isIntervalSet: givenMs !== undefined,
  };
}

function placeSource(place: Place, own: string): NodeSource {
  const { dns, srv, epmd, kubernetes } = place;
  const interval = intervalOf(place.polling_interval);
  const basename = place.node_basename ?? own.slice(0, own.indexOf("@"));
  if (epmd !== undefined) {
    const only = place.node_basename;
    const id = `epmd:${only === undefined ? "" : `${only}@`}${epmd}`;
    return {
      type: "epmd",
      id,
      source: `EPMD on ${epmd}`,
      ...interval,
      host: epmd,
      only,
    };
  }
  if (kubernetes !== undefined) {
    const pods = { ...place, selector: kubernetes, basename };
    // A slash separates the parts of a path.
    const id = `kubernetes:${basename}@${kubernetes.replaceAll("/", ":")}`;
    const source = `Kubernetes ${kubernetes}`;
    return { type: "kubernetes", id, source, ...interval, pods };
  }
  const type = srv === undefined ? "dns" : "srv";
  const name = (srv ?? dns)!;
  const id = `${type === "srv" ? "srv:" : ""}${basename}@${name}`;
  return { type, id, source: name, ...interval, name, basename };
}

/** Whether the nodes at these places can have the same basename as this one. Without a name, its basename is random. */
export function isNamedForSources({ name, distribution }: {
  readonly name?: string | undefined;
  readonly distribution?: Pick<ResolvedDistribution, "connect"> | undefined;
}): boolean {
  return name !== undefined ||
    !distribution?.connect.some((entry) =>
      typeof entry === "object" && entry.node_basename === undefined &&
      entry.epmd === undefined
    );
}

/** Advice if it isn't. */
export const nameMissing =
  "allowed: a name such as web@10.0.0.1, because distribution.connect has a DNS name or pods without node_basename";

/**
 * The nodes at these addresses.
 *
 * If the name has both IPv4 and IPv6 addresses, each node has one of either kind. Then the nodes are called as `own`
 * is, by IPv6 only if that is.
 */
export function nodesAt(
  addresses: readonly string[],
  basename: string,
  own: string,
): readonly string[] {
  const isIpv6 = (host: string) => host.includes(":");
  const alike = addresses.filter((address) =>
    isIpv6(address) === isIpv6(hostOf(own))
  );
  const chosen = alike.length > 0 ? alike : addresses;
  return chosen.map((address) => `${basename}@${address}`);
}

/** What a lookup reports if it has found these nodes: the others, each once. They are sorted, since DNS servers shuffle their answers. */
export function answerWith(nodes: readonly string[], own: string): LookupEvent {
  const listsSelf = nodes.includes(own);
  return {
    type: "lookup.answered",
    nodes: [...new Set(nodes)].filter((node) => node !== own).sort(),
    ...(listsSelf && { listsSelf }),
  };
}
