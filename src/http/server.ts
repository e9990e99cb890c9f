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
import { reasonOf } from "../protocol/general/reason.ts";
import { Problem } from "../protocol/problem_document.ts";
import { LocalToken } from "./access/local_token.ts";
import type { NodeServices, RestHost, RestParts } from "./host.ts";
import type { NodeMeter } from "../metrics/node_meter.ts";
import type { LazyInspector } from "../inspector/node/lazy_inspector.ts";
import type { Node } from "../api/node.ts";
import { type AnyRef, type Logic, startChild, stopChild } from "../otp/mod.ts";
import { httpListenerPort } from "../ports/http/port.ts";
import type { HttpPeer, World } from "../ports/world.ts";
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
import type { Rest } from "./rest.ts";
import { EventHistory, Readers } from "./streams/history.ts";

interface HttpTreeParts {
  readonly node: Node & RestHost;
  /** Undefined if the node starts without a server. */
  readonly settings: ResolvedHttp | undefined;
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
  readonly hosts: () => Hosts | undefined;
  /** Called when the server listens, or its address is refused. */
  readonly reported: (refusal?: HttpError) => void;
}

/** It loads the REST API with the first request. Its routes and schemas take several MB, and many nodes never need them. */
class RunningHttp implements HttpHandle {
  readonly #parts: HttpTreeParts;
  readonly #readiness: Readiness;
  readonly #localToken: LocalToken;
  readonly #readers = new Readers();
  readonly #history: EventHistory;
  #settings: ResolvedHttp;
  #loading: Promise<Rest> | undefined;
  #rest: Rest | undefined;
  #hasEnded = false;

  constructor(
    parts: HttpTreeParts,
    readiness: Readiness,
    settings: ResolvedHttp,
  ) {
    const { node, world } = parts, readers = this.#readers;
    this.#parts = parts;
    this.#readiness = readiness;
    this.#settings = settings;
    this.#localToken = new LocalToken(world);
    this.#history = new EventHistory(node.events, { ...world, readers });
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
    if (!areOthers) return;
    // Readers must authenticate again.
    this.#history.dismiss();
    this.#rest?.dismissReaders();
  }

  get child(): BranchSpec {
    const { world, ambient, connections } = this.#parts;
    const { address, port, tls: given } = this.#settings;
    const tls = given === true ? "self_signed" : given;
    const server = httpListenerPort({
      world,
      options: { address, connections, ...(tls && { tls }) },
      respond: (request, peer) => this.fetch(request, peer),
    });
    const logic = httpListenerMachine.provide({
      actors: { server: server as AnyActorLogic },
    });
    const ports = port === undefined ? httpPorts : { first: port, last: port };
    return { id: "http", logic, input: { ports, ambient } };
  }

  async fetch(
    request: Request,
    peer: HttpPeer = { address: "127.0.0.1", port: 0 },
  ): Promise<Response> {
    try {
      const rest = this.#rest ?? await (this.#loading ??= this.#load());
      return await rest.respond(request, peer);
    } catch (error) {
      // For example, the program's import map lacks a package, or file descriptors have run out. The next request tries again.
      this.#loading = undefined;
      const reason = `Cannot load the HTTP API: ${reasonOf(error)}`;
      this.#parts.publish({
        type: "http_failed",
        route: request.method,
        reason,
      });
      const detail =
        "Cannot load the HTTP API. The node's events have the details";
      return new Problem(500, detail).toResponse();
    }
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
    this.#hasEnded = true;
    this.#localToken.remove();
    this.#history.end();
    this.#rest?.end();
  }

  async #load(): Promise<Rest> {
    const { node, root, inspector, machineOf, ...parts } = this.#parts;
    // One at a time: if one import failed while another was under way, the next attempt could inherit the failure of that one.
    const { chartAt } = await import("../inspector/node/chart_at.ts");
    const loaded = await inspector?.load();
    const { Rest } = await import("./rest.ts");
    const inForce = (): ResolvedHttp => this.#settings;
    this.#rest = new Rest({
      ...parts,
      host: node,
      get settings() {
        return inForce();
      },
      clock: parts.world.clock,
      random: parts.world.random,
      readiness: this.#readiness,
      history: this.#history,
      readers: this.#readers,
      localToken: this.#localToken,
      chart: (path) => chartAt(root, path, machineOf),
      ...(loaded && { inspector: loaded.pages() }),
    });
    if (this.#hasEnded) this.#rest.end();
    return this.#rest;
  }

  /** The event of the node for what the listening actor has emitted. It replaces the stored token. */
  eventOf(emitted: HttpListenerNotification): HttpNotification {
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

/** The listening actor's system id. */
const path: Branch = "http";

/** Manages the HTTP server of a node, which settings can add and remove. */
export class NodeHttp {
  readonly readiness: Readiness;
  readonly #parts: HttpTreeParts;
  /** Serialises changes of the settings. */
  readonly #changes = new SocketChanges(() => true);
  #running: RunningHttp | undefined;

  constructor(parts: HttpTreeParts) {
    const { node, ambient, hosts, settings } = parts;
    const announces = (name: string): boolean =>
      node.topologies.names().includes(name) &&
      node.topologies.settings(name).announce === true;
    this.readiness = new Readiness(node.events, ambient, announces, hosts);
    this.#parts = parts;
    this.#running = settings &&
      new RunningHttp(parts, this.readiness, settings);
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
    const running = this.#running;
    if (!running) return;
    listener.on("*", (emitted: HttpListenerNotification) => {
      const event = running.eventOf(emitted);
      this.#parts.publish(event);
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
    const running = new RunningHttp(this.#parts, this.readiness, settings);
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
