/**
 * The HTTP server of a node: the actor that listens, and the request handler, which survives that actor's restarts.
 *
 * @module
 */
import type { AnyActorLogic } from "xstate";
import {
  httpListenerMachine,
  type HttpListenerNotification,
} from "../../actors/http_listener.ts";
import { addBranch, type Branch, type BranchSpec } from "../../actors/root.ts";
import {
  HttpError,
  type HttpHandle,
  type HttpListening,
  type HttpNotification,
} from "../api/http.ts";
import { LocalToken } from "./access/local_token.ts";
import type { NodeServices, RestHost, RestParts } from "./host.ts";
import { LazyRest } from "./lazy_rest.ts";
import type { NodeMeter } from "../metrics/node_meter.ts";
import type { LazyInspector } from "../inspector/node/lazy_inspector.ts";
import type { Node } from "../api/node.ts";
import { type AnyRef, type Logic, startChild, stopChild } from "../otp/mod.ts";
import { httpListenerPort } from "../ports/http/port.ts";
import type { Endpoint, HttpCertificate, World } from "../ports/world.ts";
import { adviceFor, refusalText } from "../protocol/advice.ts";
import type { Ambient } from "../protocol/ambient.ts";
import type { ConnectionBudget } from "../protocol/connection_budget.ts";
import {
  httpDifference,
  httpPorts,
  isBoundAnew,
  type ResolvedHttp,
} from "../protocol/settings/http.ts";
import { type Hosts, Readiness } from "./readiness.ts";
import {
  SocketChanges,
  type SocketRefusal,
} from "../protocol/socket_changes.ts";

interface HttpTreeParts {
  readonly node: Node & RestHost;
  readonly settings: ResolvedHttp;
  readonly readiness: Readiness;
  /** Undefined if the inspector is disabled. */
  readonly inspector: LazyInspector | undefined;
  readonly world: World;
  readonly ambient: Ambient;
  readonly connections: ConnectionBudget;
  readonly meter: NodeMeter;
  readonly services: NodeServices;
  readonly root: AnyRef;
  /** The machine of a type that the node hosts. */
  readonly machineOf: (type: string) => Logic | undefined;
  /** Publishes an event. */
  readonly publish: RestParts["publish"];
}

class RunningHttp implements HttpHandle {
  readonly #parts: HttpTreeParts;
  readonly #rest: LazyRest;
  readonly #localToken: LocalToken;
  #settings: ResolvedHttp;

  constructor(parts: HttpTreeParts) {
    this.#parts = parts;
    this.#settings = parts.settings;
    this.#localToken = new LocalToken(parts.world);
    this.#rest = new LazyRest(
      parts.node.events,
      (earlier) => this.#restParts(earlier),
      parts.publish,
    );
  }

  get settings(): ResolvedHttp {
    return this.#settings;
  }

  /** Applies settings to all further requests. `NodeHttp` rebinds the socket if needed. */
  take(settings: ResolvedHttp): void {
    const changed = httpDifference(this.#settings, settings);
    this.#settings = settings;
    const areOthers = ["rest_user", "superuser", "read_token"]
      .some((user) => changed.has(user));
    if (areOthers) this.#rest.dismissReaders();
  }

  get child(): BranchSpec {
    const { world, ambient, connections } = this.#parts;
    const settings = this.#settings;
    const { address, port } = settings;
    const tls = certificateOf(settings);
    const server = httpListenerPort({
      world,
      options: { address, connections, ...(tls && { tls }) },
      respond: (request, peer) => this.#rest.respond(request, peer),
    });
    const logic = httpListenerMachine.provide({
      actors: { server: server as AnyActorLogic },
    });
    const ports = port === undefined ? httpPorts : { first: port, last: port };
    return { id: "http", logic, input: { ports, ambient } };
  }

  fetch(
    request: Request,
    peer: Endpoint = { address: "127.0.0.1", port: 0 },
  ): Promise<Response> {
    return this.#rest.respond(request, peer);
  }

  /** Publishes what the listening actor emits, and passes it to `handle`. */
  listenTo(listener: AnyRef, handle: (event: HttpNotification) => void): void {
    listener.on("*", (emitted: HttpListenerNotification) => {
      const event = this.#eventOf(emitted);
      this.#parts.publish(event);
      handle(event);
    });
  }

  refusalOf(refusal: Omit<SocketRefusal, "socket">): HttpError {
    const { first, last } = httpPorts;
    const { address, port = `${first} to ${last}` } = this.#settings;
    const message = refusalText("Cannot serve HTTP", refusal, {
      port: { name: "http.port (--http)", value: port },
      address: { name: "http.address (--http)", value: address },
    });
    return new HttpError(message, refusal.reason);
  }

  end(): void {
    this.#localToken.remove();
    this.#rest.end();
  }

  async #restParts(earlier: RestParts["earlier"]): Promise<RestParts> {
    const { node, root, inspector, machineOf, ...parts } = this.#parts;
    const [{ chartAt }, loaded] = await Promise.all([
      import("../inspector/node/chart_at.ts"),
      inspector?.load(),
    ]);
    const inForce = () => this.#settings;
    return {
      ...parts,
      earlier,
      host: node,
      get settings() {
        return inForce();
      },
      clock: parts.world.clock,
      random: parts.world.random,
      localToken: this.#localToken,
      chart: (path) => chartAt(root, path, machineOf),
      ...(loaded && { inspector: loaded.pages() }),
    };
  }

  #eventOf(emitted: HttpListenerNotification): HttpNotification {
    this.#localToken.remove();
    if (emitted.type === "http.refused") {
      const { reason, message, retryInMs } = emitted;
      const advice = adviceFor(reason);
      return { type: "http_refused", reason, message, advice, retryInMs };
    }
    const { address, port, fingerprint } = emitted;
    const listening: HttpListening = {
      type: "http_listening",
      scheme: this.#settings.tls === false ? "http" : "https",
      address,
      port,
      ...(fingerprint !== undefined && { fingerprint }),
    };
    if (!this.#settings.local_token) return listening;
    return { ...listening, ...this.#localToken.store(listening) };
  }
}

/** Manages the HTTP server of a node, which settings can add and remove. */
export function nodeHttp(
  { settings, reported, hosts, ...parts }:
    & Omit<HttpTreeParts, "settings" | "readiness">
    & Pick<NodeHttpParts, "settings" | "reported">
    & { readonly hosts: () => Hosts | undefined },
): NodeHttp {
  const { node, ambient } = parts;
  const announces = (name: string): boolean =>
    node.topologies.names().includes(name) &&
    node.topologies.settings(name).announce === true;
  const readiness = new Readiness(node.events, ambient, announces, hosts);
  const make = (settings: ResolvedHttp) =>
    new RunningHttp({ ...parts, settings, readiness });
  return new NodeHttp({
    settings,
    make,
    root: parts.root,
    reported,
    readiness,
  });
}

function certificateOf({ tls }: ResolvedHttp): HttpCertificate | undefined {
  if (tls === false) return undefined;
  return tls === true ? "self_signed" : tls;
}

interface NodeHttpParts {
  readonly readiness: Readiness;
  /** Undefined if the node starts without a server. */
  readonly settings: ResolvedHttp | undefined;
  /** Creates a server that doesn't listen yet. */
  readonly make: (settings: ResolvedHttp) => RunningHttp;
  readonly root: AnyRef;
  /** Called when the server listens, or its address is refused. */
  readonly reported: (refusal?: HttpError) => void;
}

/** The listening actor's system id. */
const path: Branch = "http";

export class NodeHttp {
  readonly #parts: NodeHttpParts;
  /** Serialises changes of the settings. */
  readonly #changes = new SocketChanges(() => true);
  #running: RunningHttp | undefined;

  constructor(parts: NodeHttpParts) {
    this.#parts = parts;
    this.#running = parts.settings && parts.make(parts.settings);
  }

  get readiness(): Readiness {
    return this.#parts.readiness;
  }

  get handle(): RunningHttp | undefined {
    return this.#running;
  }

  /** Starts to listen, if there is a server. */
  start(): void {
    const spec = this.#running?.child;
    if (spec) addBranch(this.#parts.root, spec);
  }

  /** Call when the listening actor has started. */
  started(listener: AnyRef): void {
    this.#running?.listenTo(listener, (event) => {
      if (event.type === "http_listening") {
        this.#changes.report(path, {});
        this.#parts.reported();
      } else if (event.type === "http_refused") {
        this.#changes.report(path, event);
        this.#parts.reported(this.#running?.refusalOf(event));
      }
    });
  }

  /**
   * Applies new settings; undefined removes the server.
   *
   * @throws {HttpError} If the address is refused; the settings before stay in force.
   */
  reconfigure(after: ResolvedHttp | undefined): Promise<void> {
    return this.#changes.run(() => this.#change(after));
  }

  /** Rejects unfinished changes. Call it when the supervision tree has stopped. */
  end(): void {
    const message = "Cannot serve HTTP: the node has stopped";
    this.#changes.end(new HttpError(message, "stopped"));
    this.#running?.end();
  }

  async #change(after: ResolvedHttp | undefined): Promise<void> {
    const running = this.#running;
    if (!after) return this.#remove();
    if (!running) return await this.#add(after);
    const before = running.settings;
    const apply = (settings: ResolvedHttp) => running.take(settings);
    if (!isBoundAnew(before, after)) return apply(after);
    const rebind = () => this.#rebind(running);
    await this.#changes.exchange({ before, after, apply, rebind });
  }

  async #add(settings: ResolvedHttp): Promise<void> {
    const running = this.#parts.make(settings);
    this.#running = running;
    try {
      await this.#rebind(running);
    } catch (error) {
      this.#remove();
      throw error;
    }
  }

  #remove(): void {
    const running = this.#running;
    this.#running = undefined;
    stopChild(this.#parts.root, path);
    running?.end();
  }

  /** Restarts the listening actor with the current settings. Resolves when it listens. */
  #rebind(running: RunningHttp): Promise<void> {
    const root = this.#parts.root;
    const errorOf = (refusal: SocketRefusal) => running.refusalOf(refusal);
    stopChild(root, path);
    return this.#changes.bound([path], errorOf, () => {
      startChild(root, running.child);
    });
  }
}
