/**
 * Runs a single actor of an overlay and records the events that it sends and emits.
 *
 * @module
 */
import { type AnyActorLogic, createMachine } from "xstate";
import { type AnyRef, startTree, supervisor } from "../../../src/otp/mod.ts";
import type { Endpoint } from "../../../src/ports/world.ts";
import { Answers } from "../../../src/protocol/overlay/answers.ts";
import { OverlayState } from "../../../src/protocol/overlay/state.ts";
import type { Outgoing } from "../../../src/protocol/overlay/reaction.ts";
import { Reactions } from "../../../src/protocol/overlay/reactions.ts";
import { resolveOverlaySettings } from "../../../src/protocol/overlay/settings.ts";
import { VirtualClock } from "../../../src/sim/clock.ts";
import { Secret } from "../../../src/wire/secret.ts";

export const multicast = {
  member_name: "a",
  port: 6666,
  symmetric_key: "k",
  secret: "s",
  multicast: { ip: "239.1.2.3" },
};

export const unicast = {
  member_name: "a",
  port: 6666,
  symmetric_key: "k",
  secret: "s",
  ip: "10.0.0.1",
  racks: { default: ["10.0.0.9"] },
};

/** A running actor and its surroundings. */
export interface ActorHarness {
  readonly clock: VirtualClock;
  readonly state: OverlayState;
  readonly actor: AnyRef;
  /** Sends events to the actor. Returns what it has done since the last call. */
  send(...events: readonly object[]): readonly string[];
  /** Advances time and returns what the actor did. */
  advance(ms: number): readonly string[];
  /** Reports an open socket to the actor. */
  ready(): readonly string[];
}

/** Starts `logic` under `id`. Adds `more` to its input. */
export function startActor(
  id: string,
  logic: AnyActorLogic,
  given: object = multicast,
  more: object = {},
): ActorHarness {
  const clock = new VirtualClock({ startMs: 1_000_000 });
  let ids = 0;
  const ambient = {
    nowMs: () => clock.nowMs(),
    wallMs: (atMs?: number) => clock.wallMs(atMs),
    random: () => 0.5,
    uuid: () => `id-${++ids}`,
  };
  const settings = resolveOverlaySettings("office", given, "uuid");
  const state = new OverlayState(settings, ambient);
  const answers = new Answers(state, (bytes) => bytes - 48);
  const reactions = new Reactions(state, answers);
  const isUnicast = settings.multicast === undefined;
  const nodes = isUnicast ? "unicast" : "multicast";
  const clients = isUnicast ? "unicast" : "bridge";
  const paths = {
    members: "members",
    subscriptions: "subscriptions",
    streams: "streams",
    nodes,
    clients,
  };
  const done: string[] = [];
  const recorder = (name: string) =>
    createMachine({
      on: {
        "*": {
          actions: ({ event }) => {
            const isBatch = event.type === "datagrams.send";
            for (const each of isBatch ? event.sendings : [event]) {
              done.push(textOf(name, each));
            }
          },
        },
      },
    });
  const tree = startTree(supervisor({ id: "root", strategy: "one_for_one" }), {
    clock,
  });
  const names = ["udp", "members", "subscriptions", "multicast", "bridge"];
  for (const name of names.filter((name) => name !== id)) {
    const spec = { id: name, logic: recorder(name) };
    tree.root.send({ type: "child.start", spec });
  }
  tree.lifecycle.subscribe(({ type, path }, ref) => {
    if (type !== "started" || path !== id) return;
    ref.on("*", (event) => done.push(`emits ${event.type}`));
  });
  const input = {
    state,
    reactions,
    answers,
    paths,
    bridge: clients,
    ...more,
  };
  tree.root.send({ type: "child.start", spec: { id, logic, input } });
  const actor = () => tree.root.system.get(id) as AnyRef;
  const send = (...events: readonly object[]) => {
    for (const event of events) actor().send(event);
    return done.splice(0);
  };
  return {
    clock,
    state,
    get actor() {
      return actor();
    },
    send,
    advance(ms) {
      clock.advance(ms);
      return done.splice(0);
    },
    ready() {
      const udp = tree.root.system.get("udp");
      const local = { address: "10.0.0.1", port: 6666 };
      return send({ type: "socket.ready", udp, local });
    },
  };
}

export const noSocket = createMachine({}) as unknown as AnyActorLogic;

/** Wraps a digest as a port delivers it. */
export function received(
  digest: { readonly type: string },
  address = "10.0.0.2",
  port = 6666,
  id = "e",
): object {
  const value = { id, digest, rowsRefused: 0, type: digest.type };
  const from = { address, port };
  return { type: `${digest.type}.received`, value, from, atMs: 1_000_000 };
}

export function presence(name: string, port = 6666, secret = "s") {
  const id = `${name}-digest`;
  const hiddenSecret = new Secret(secret);
  return {
    type: "digest",
    name,
    port,
    heartbeat: 1_000,
    id,
    secret: hiddenSecret,
  };
}

export function subscribe(name: string, eventTypes: readonly string[]) {
  const secret = new Secret("s");
  const type = "digestSubscribe";
  return { type, name, heartbeat: 1, id: "w", eventTypes, secret };
}

/** A published event. */
export function own(payloadType = "chat", id = "e") {
  const bytes = new Uint8Array([0]);
  return { type: "own", id, payloadType, payload: bytes, bytes };
}

interface RecordedEvent {
  readonly type: string;
  readonly value?: Outgoing;
  readonly to?: Endpoint;
  readonly name?: string;
}

function textOf(
  actor: string,
  { type, value, to, name }: RecordedEvent,
): string {
  if (!value) return `${actor} receives ${type}${name ? ` ${name}` : ""}`;
  const what = value.type === "digest"
    ? value.digest.type
    : value.type === "payload"
    ? value.payloadType
    : value.type;
  return `sends ${what}${to ? ` to ${to.address}:${to.port}` : ""}`;
}
