/**
 * Looks for nodes in the places that the settings list.
 *
 * @module
 */
import type { Lookup } from "../../ports/lookup_port.ts";
import { listEpmdNames } from "../../ports/distribution/epmd_names.ts";
import { getText } from "../../ports/tcp/get_text.ts";
import type { LookupEvent, World } from "../../ports/world.ts";
import { causeOf } from "../../protocol/advice.ts";
import { hostOf } from "../../protocol/distribution/allow.ts";
import {
  nodesAt,
  type NodeSource,
  others,
  type PodQuery,
} from "../../protocol/distribution/node_sources.ts";
import {
  endpointsPath,
  nodesInPods,
} from "../../protocol/distribution/pods.ts";
import { reasonOf } from "../../protocol/reason.ts";
import { isNodeName } from "../../wire/node_name.ts";

interface LookupParts {
  readonly world: Pick<World, "clock" | "tcp" | "dns" | "readFile">;
  /** This node. */
  readonly own: string;
  readonly epmdPort: number;
}

/** Where Kubernetes puts the credentials of a pod. */
const credentials = "/var/run/secrets/kubernetes.io/serviceaccount";

/** How long a server may take to answer, in ms. */
const answerMsMax = 30_000;

/** Returns the function that looks there once. */
export function lookupIn(source: NodeSource, parts: LookupParts): Lookup {
  const { world, own, epmdPort } = parts;
  switch (source.type) {
    case "dns":
    case "srv": {
      const { type, name, basename } = source;
      const method = type === "dns" ? "lookup" : "hosts";
      return (up) =>
        world.dns[method](name, (answer) => {
          if ("refused" in answer) return up(refused(answer.refused, answer));
          const { addresses } = answer;
          const nodes = type === "dns"
            ? nodesAt(addresses, basename, own)
            : others(addresses.map((host) => `${basename}@${host}`), own);
          up({ type: "lookup.answered", nodes });
        });
    }
    case "epmd": {
      const isLocal = source.host === "localhost";
      const host = isLocal ? "127.0.0.1" : source.host;
      const called = isLocal ? hostOf(own) : host;
      return limited(
        parts,
        (up) =>
          listEpmdNames(world, { host, port: epmdPort }, (answer) => {
            if ("refused" in answer) {
              const message = `Cannot ask EPMD on ${host}: ${
                causeOf(answer.refused)
              }`;
              return up(refused(answer.refused, { message }));
            }
            const nodes = answer.names
              .filter((name) =>
                source.only === undefined || name === source.only
              )
              .map((name) => `${name}@${called}`);
            up({ type: "lookup.answered", nodes: others(nodes, own) });
          }),
      );
    }
    case "kubernetes":
      return limited(parts, (up) => lookupPods(source.pods, parts, up));
    case "function":
      return (up) => callFinder(source, own, up);
  }
}

/** Ends a lookup after a while, for servers that accept connections but never answer. DNS has limits of its own. */
function limited(
  { world: { clock } }: Pick<LookupParts, "world">,
  lookup: Lookup,
): Lookup {
  return (up) => {
    const started = lookup((event) => {
      clock.clearTimeout(timer);
      up(event);
    });
    const timer = clock.setTimeout(() => {
      started[Symbol.dispose]();
      up(refused("timed_out", { message: "The server didn't answer" }));
    }, answerMsMax);
    return {
      [Symbol.dispose]() {
        clock.clearTimeout(timer);
        started[Symbol.dispose]();
      },
    };
  };
}

function lookupPods(
  pods: PodQuery,
  parts: LookupParts,
  up: (event: LookupEvent) => void,
): Disposable {
  let isWanted = true;
  let request: Disposable | undefined;
  // Read each time, since Kubernetes renews the token.
  const read = (name: string) =>
    parts.world.readFile?.(`${credentials}/${name}`);
  Promise.all([read("token"), read("ca.crt"), read("namespace")]).then(
    ([token, ca, namespace]) => {
      const access = { token, ca, namespace: namespace?.trim() };
      if (isWanted) request = askForPods(pods, access, parts, up);
    },
  );
  return {
    [Symbol.dispose]() {
      isWanted = false;
      request?.[Symbol.dispose]();
    },
  };
}

function askForPods(
  pods: PodQuery,
  { token, ca, namespace = "default" }: {
    readonly token: string | undefined;
    readonly ca: string | undefined;
    readonly namespace: string | undefined;
  },
  { world, own }: LookupParts,
  up: (event: LookupEvent) => void,
): Disposable {
  const where = pods.namespace ?? namespace;
  const url = new URL(endpointsPath(pods.selector, where), pods.api);
  const headers = {
    accept: "application/json",
    ...(token !== undefined && { authorization: `Bearer ${token.trim()}` }),
  };
  const tls = { verify: "peer", ...(ca !== undefined && { ca }) } as const;
  const fail = (reason: string, why: string) => {
    const message = `Cannot ask ${url.origin} for pods: ${why}`;
    up(refused(reason, { message }));
  };
  return getText(world, { url, headers, tls }, (answer) => {
    if ("refused" in answer) return fail("kubernetes_failed", answer.refused);
    const { status, body } = answer;
    if (status === 401 || status === 403) {
      return fail("kubernetes_forbidden", `status ${status}`);
    }
    if (status !== 200) return fail("kubernetes_failed", `status ${status}`);
    const nodes = nodesInPods(body, pods, where);
    if (!nodes) return fail("kubernetes_failed", "the answer lists no pods");
    up({ type: "lookup.answered", nodes: others(nodes, own) });
  });
}

function callFinder(
  { find, source }: NodeSource & { readonly type: "function" },
  own: string,
  up: (event: LookupEvent) => void,
): Disposable {
  let isWanted = true;
  const fail = (why: string) => {
    const message = `Cannot find nodes with ${source}: ${why}`;
    if (isWanted) up(refused("finder_failed", { message }));
  };
  // Called later, so that an error of the function never ends the actor.
  Promise.resolve().then(find).then((nodes) => {
    const wrong = nodes.find((node) => !isNodeName(node));
    if (wrong !== undefined) return fail(`${wrong} is not a node's name`);
    if (isWanted) up({ type: "lookup.answered", nodes: others(nodes, own) });
  }).catch((error) => fail(reasonOf(error)));
  return { [Symbol.dispose]: () => void (isWanted = false) };
}

function refused(
  reason: string,
  { message }: { readonly message: string },
): LookupEvent {
  return { type: "lookup.refused", reason, message };
}
