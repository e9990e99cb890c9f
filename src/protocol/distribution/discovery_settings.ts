/**
 * Settings for places where nodes are listed.
 *
 * @module
 */
import * as v from "valibot";
import { isNodeName } from "../../wire/node_name.ts";
import { settingsObject, text, whole } from "../settings/checks.ts";

/**
 * Tells a node where to look up the other nodes of its cluster. Set exactly one of `dns`, `srv`, `epmd` and
 * `kubernetes`. Each corresponds to a strategy of libcluster, Elixir's clustering library.
 */
export interface DiscoverySettings {
  /**
   * A DNS name that resolves to the address of each node. The nodes must be named `node_basename@address`. It
   * corresponds to the strategy `DNSPoll` of Elixir's libcluster.
   */
  readonly dns?: string;
  /**
   * A fully qualified DNS name with an SRV record for each node's host. It corresponds to the strategy
   * `Kubernetes.DNSSRV` of Elixir's libcluster.
   */
  readonly srv?: string;
  /**
   * The host on which to look for nodes, by asking its EPMD (Erlang's port mapper daemon). Use `localhost` for this
   * node's own host. It corresponds to the strategies `ErlangHosts` and `LocalEpmd` of Elixir's libcluster.
   */
  readonly epmd?: string;
  /**
   * A label selector for Kubernetes services, such as `app=shop`. Finds the ready pods behind those services, whatever
   * labels the pods have. It corresponds to the strategy `Kubernetes` of Elixir's libcluster.
   */
  readonly kubernetes?: string;
  /**
   * The Kubernetes namespace of the services; default this pod's namespace. To search several namespaces, add one entry to
   * `connect` for each.
   */
  readonly namespace?: string;
  /** The DNS domain of the Kubernetes cluster, which is used if `mode` is `dns` or `hostname`. Default: `cluster.local`. */
  readonly cluster_domain?: string;
  /**
   * What follows the `@` in the names of the nodes on Kubernetes. With `ip`, it is the pod's IP address. With `dns`, it
   * is a name such as `10-0-0-1.NAMESPACE.pod.cluster.local`. With `hostname`, for a StatefulSet, it is a name such as
   * `web-0.SERVICE.NAMESPACE.svc.cluster.local`. Default: `ip`.
   */
  readonly mode?: "ip" | "dns" | "hostname";
  /** The name of the Kubernetes service that governs the StatefulSet. It is used if `mode` is `hostname`. */
  readonly service?: string;
  /** URL of the API of Kubernetes; default `https://kubernetes.default.svc`. */
  readonly api?: string;
  /** The part of the other nodes' names before the `@`. By default, it is taken from this node's name. */
  readonly node_basename?: string;
  /**
   * Time between two lookups, in ms. Default: 5000. On a node that hosts saved or in-memory actors, the default is 1000
   * while the node is still searching for its cluster.
   */
  readonly polling_interval?: number;
}

/** The usual time between two lookups, in ms. */
export const pollingMs = 5_000;

export const dnsName = v.pipe(
  v.string("allowed: a DNS name"),
  v.maxLength(253, "allowed: a DNS name of at most 253 characters"),
  v.regex(
    /^[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*\.?$/,
    "allowed: a DNS name such as rookery.default.svc",
  ),
);

const placeKinds = ["dns", "srv", "epmd", "kubernetes"] as const;

/** Checks a place and adds the defaults. */
export const placeSchema = v.pipe(
  settingsObject({
    dns: v.optional(dnsName),
    srv: v.optional(dnsName),
    epmd: v.optional(
      v.pipe(
        v.string("allowed: a host"),
        v.check(
          (host) => isNodeName(`x@${host}`),
          "allowed: a host, such as 10.0.0.1",
        ),
      ),
    ),
    kubernetes: v.optional(text(1_024)),
    namespace: v.optional(text(63)),
    cluster_domain: v.optional(dnsName),
    mode: v.optional(
      v.picklist(["ip", "dns", "hostname"], "allowed: ip, dns or hostname"),
      "ip",
    ),
    service: v.optional(text(63)),
    api: v.optional(
      v.pipe(
        v.string("allowed: a URL"),
        v.regex(
          /^https?:\/\/[^/\s]+$/,
          "allowed: a URL without a path, such as https://kubernetes.default.svc",
        ),
        v.check(
          (url) => URL.canParse(url),
          "allowed: a URL, with an IPv6 address in brackets",
        ),
      ),
      "https://kubernetes.default.svc",
    ),
    node_basename: v.optional(
      v.pipe(
        v.string("allowed: a node's name before the @"),
        v.check(
          (name) => !name.includes("@") && isNodeName(`${name}@host`),
          "allowed: a node's name before the @, such as web",
        ),
      ),
    ),
    // Stays missing, because the default isn't always the same.
    polling_interval: v.optional(
      v.pipe(whole(100, 86_400_000), v.metadata({ default: pollingMs })),
    ),
  }),
  v.check(
    (entry) =>
      placeKinds.filter((kind) => entry[kind] !== undefined).length === 1,
    "allowed: exactly one of dns, srv, epmd and kubernetes",
  ),
  v.check(
    ({ mode, service }) => mode !== "hostname" || service !== undefined,
    "allowed: the mode hostname only with a service",
  ),
);
