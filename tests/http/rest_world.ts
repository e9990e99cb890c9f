/**
 * A simulated node with an HTTP server, and a client that checks every response against the OpenAPI document.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { NodeServices } from "../../src/http/host.ts";
import { type RunningNode, runNode } from "../../src/node.ts";
import type {
  HttpSettings,
  NodeEvent,
  NodeSettings,
  OverlaySettings,
} from "../../mod.ts";
import {
  type HttpNetwork,
  type Simulation,
  simulation,
} from "../../src/sim/mod.ts";
import { checkAnswer } from "./conformance.ts";
import { settled } from "../support/settled.ts";

/** Users and tokens of the node. */
export const users = {
  rest_user: { username: "rest", password: "rest-password" },
  superuser: { username: "root", password: "root-password" },
  read_token: "read-token-of-at-least-32-characters",
  metrics_token: "metrics-token-of-at-least-32-characters",
} satisfies HttpSettings;

/** A secret that no response may contain. */
export const key = "correct horse battery staple";

export const office: OverlaySettings = {
  member_name: "office-member",
  port: 6666,
  symmetric_key: key,
  secret: "hush-a-bye",
  multicast: { ip: "239.1.2.3" },
};

/** Headers that authenticate a request. */
type As = Readonly<Record<string, string>>;

export function basic(user: string, password: string): As {
  return { authorization: `Basic ${btoa(`${user}:${password}`)}` };
}

/** Credentials that exist without any overlay. */
export const as = {
  nobody: {},
  rest: basic("rest", "rest-password"),
  root: basic("root", "root-password"),
  reader: { authorization: `Bearer ${users.read_token}` },
  scraper: { authorization: `Bearer ${users.metrics_token}` },
} satisfies Record<string, As>;

/** Authenticates with an overlay's token. */
export function holder(token: string): As {
  return { "x-session-token": token };
}

export interface Sent {
  readonly as?: As;
  readonly body?: string | Uint8Array<ArrayBuffer>;
  /** The body as a JSON value. */
  readonly json?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  /** Address of the client. */
  readonly from?: string;
  /** Scheme, host and port; `http://127.0.0.1:8080` by default. */
  readonly base?: string;
  /** Closes the connection. */
  readonly signal?: AbortSignal;
}

interface Answer {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
  /** The parsed body, if it is JSON. */
  // deno-lint-ignore no-explicit-any -- tests read its fields
  readonly json: any;
}

export class RestWorld implements AsyncDisposable {
  readonly sim: Simulation;
  readonly node: RunningNode;
  /** All events of the node. */
  readonly events: readonly NodeEvent[];

  private constructor(
    sim: Simulation,
    node: RunningNode,
    events: readonly NodeEvent[],
  ) {
    this.sim = sim;
    this.node = node;
    this.events = events;
  }

  static async start(
    http: HttpSettings = users,
    sim: Simulation = simulation({ seed: 5 }),
    address = "10.0.0.1",
    topologies: NodeSettings["topologies"] = {},
    more: NodeSettings = {},
    services: NodeServices = {},
  ): Promise<RestWorld> {
    const events: NodeEvent[] = [];
    const starting = runNode(
      { topologies, http, ...more },
      {
        world: { ...sim.host(address), http: granting },
        onEvent: (event) => events.push(event),
        ...services,
      },
    );
    const node = await settled(sim, starting);
    return new RestWorld(sim, node, events);
  }

  /** Starts a node inside a program that provides these services. */
  static with(services: NodeServices): Promise<RestWorld> {
    return this.start(users, undefined, undefined, undefined, {}, services);
  }

  /** Sends a request and checks the response against the OpenAPI document. */
  async ask(method: string, path: string, sent: Sent = {}): Promise<Answer> {
    const response = await this.done(this.send(method, path, sent));
    const text = await response.text();
    const { status, headers } = response;
    const type = headers.get("content-type") ?? "";
    const isJson = /^application\/(problem\+)?json/.test(type);
    const answer = { status, headers, text, json: isJson && JSON.parse(text) };
    checkAnswer(method, path, answer);
    return answer;
  }

  /** Sends a request. The response may be a stream. */
  send(method: string, path: string, sent: Sent = {}): Promise<Response> {
    const { as: who = {}, headers = {}, json, base = localBase } = sent;
    const body = json === undefined ? sent.body : JSON.stringify(json);
    const request = new Request(base + path, {
      method,
      headers: { ...who, ...headers },
      ...(body !== undefined && { body }),
      signal: sent.signal ?? null,
    });
    const { from: address = "127.0.0.1" } = sent;
    return this.node.http!.fetch(request, { address, port: 50_000 });
  }

  /** Starts an overlay and returns its token's headers. */
  async overlay(
    name = "office",
    settings: OverlaySettings = office,
  ): Promise<As> {
    const answer = await this.ask("POST", `/overlays/${name}`, {
      as: as.rest,
      json: settings,
    });
    assert.equal(answer.status, 201, answer.text);
    return holder(answer.json.token);
  }

  /** Advances virtual time until the promise settles. */
  done<Value>(promise: Promise<Value>): Promise<Value> {
    return settled(this.sim, promise);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.node.stop();
  }
}

/** Grants every port. Requests go directly to the handler. */
const granting: HttpNetwork = {
  listen({ address, port }, { listening }) {
    queueMicrotask(() => listening({ address, port }));
    return { probe: (accepted) => accepted(), close: () => {} };
  },
  settled: () => Promise.resolve(),
};

const localBase = "http://127.0.0.1:8080";
