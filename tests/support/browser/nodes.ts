/**
 * Real nodes for browser tests, in this process and on loopback, on ports that the system chooses. They share an EPMD.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import {
  type Node,
  type NodeEvent,
  type NodeSettings,
  startNode,
} from "../../../mod.ts";
import { type Demo, startDemo } from "../../../src/demo/demo.ts";
import { httpNetwork } from "../../../src/ports/http/server.ts";
import { realWorld } from "../../../src/ports/real_world.ts";
import type { HttpNetwork } from "../../../src/ports/world.ts";
import { RunningProcess } from "../netns_process.ts";
import { patienceMs } from "../node_process.ts";
import { freePort } from "../free_port.ts";

/** Credentials for everything. */
export const root = { username: "root", password: "root-password" };

/** Credentials for reading. */
export const reader = { username: "reader", password: "reader-password" };

/** The token in the address that the command prints at the start, after `#token=`. */
export const token = "inspector-token-of-at-least-32-characters";

/** Options for requests to actors, whose default time limit a stall of the test can exceed. */
export const patiently = { timeoutMs: patienceMs };

interface InspectedNode extends AsyncDisposable {
  readonly node: Node;
  /** Address of its page, ending in `/`. */
  readonly address: string;
  /** Address of its page with the token, which logs in. */
  readonly loginAddress: string;
  readonly port: number;
  /** Events so far. */
  readonly events: readonly NodeEvent[];
}

/** Users of these nodes. */
const http = { superuser: root, rest_user: reader, inspector_token: token };

/** Starts a node with an inspector, by default on a free port. */
export async function startInspectedNode(
  settings: NodeSettings = {},
  port = 0,
): Promise<InspectedNode> {
  const events: NodeEvent[] = [];
  // With the default lease, a stall of the test would interrupt the work of durable actors.
  const durable = settings.durable &&
    { durable: { lease_ms: patienceMs, ...settings.durable } };
  const node = await startNode(
    { name: "shown@127.0.0.1", topologies: {}, http, ...settings, ...durable },
    { ...realWorld(), http: onPort(port) },
    (event) => events.push(event),
  );
  const stop = () => node.stop();
  return { node, events, ...addressesOf(events), [Symbol.asyncDispose]: stop };
}

/** The three nodes of `rookery demo`. The tests open the page of the first. */
interface InspectedDemo extends InspectedNode, Pick<Demo, "nodes"> {}

export async function startInspectedDemo(): Promise<InspectedDemo> {
  const events: NodeEvent[] = [];
  const demo = await startDemo({
    http,
    world: { ...realWorld(), http: onPort(0) },
    cookie: "cookie-of-the-demo",
    // The demos of other test files have the same names and cookie.
    epmdPort: freePort(),
    onEvent: (event) => events.push(event),
    signal: new AbortController().signal,
  });
  const { nodes, nodes: [node] } = demo;
  const stop = async () => {
    await demo[Symbol.asyncDispose]();
    // The demo may send through a node that has just stopped. Reporting that drop keeps a timer for a second, which Deno
    // would take for a leak.
    await new Promise((resolve) => setTimeout(resolve, 1_100));
  };
  return {
    node,
    nodes,
    events,
    ...addressesOf(events),
    [Symbol.asyncDispose]: stop,
  };
}

function addressesOf(events: readonly NodeEvent[]) {
  // If its names are taken, the demo restarts with others.
  const listening = events.findLast(({ type }) => type === "http_listening");
  assert(listening?.type === "http_listening", "there is no HTTP server");
  const { port } = listening;
  const address = `http://127.0.0.1:${port}/`;
  return { port, address, loginAddress: `${address}#token=${token}` };
}

/** Settings for nodes that can connect to each other. The first one serves EPMD. */
export function clusterSettings(): Pick<NodeSettings, "distribution"> {
  return {
    distribution: {
      cookie: "cookie-of-the-browser-tests",
      address: "127.0.0.1",
      epmd_address: "127.0.0.1",
      epmd_port: freePort(),
    },
  };
}

/** Starts a node without HTTP in a separate process, which a test may kill. */
export async function startNodeProcess(
  settings: NodeSettings & {
    readonly withActors?: boolean;
    readonly withLamp?: boolean;
  },
): Promise<RunningProcess> {
  const script = fileURLToPath(new URL("./node_program.ts", import.meta.url));
  const command = [Deno.execPath(), "run", "--allow-net", script];
  const given = JSON.stringify({ topologies: {}, ...settings });
  const process = new RunningProcess([...command, given]);
  await process.waitFor(/^ready$/, patienceMs);
  return process;
}

/** HTTP on this port, also when it is bound again. Settings don't allow 0 for a free port. */
function onPort(port: number): HttpNetwork {
  return {
    listen: (options, handlers) =>
      httpNetwork.listen(
        { ...options, port },
        {
          ...handlers,
          listening(local, fingerprint) {
            port = local.port;
            handlers.listening(local, fingerprint);
          },
        },
      ),
    settled: () => httpNetwork.settled(),
  };
}
