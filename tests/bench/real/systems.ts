/**
 * The ways to run a machine: on plain XState and on Rookery, each in memory and on PostgreSQL.
 *
 * @module
 */
import pg from "pg";
import {
  type AnyActorRef,
  type AnyEventObject,
  type AnyStateMachine,
  createActor,
} from "xstate";
import { type Node, startNode } from "../../../mod.ts";
import { serve } from "../../../src/serve/mod.ts";
import type { State } from "./machines.ts";

/** The actors of one round. An actor starts with its first event. */
export interface System {
  event(key: string, event: AnyEventObject): unknown;
  state(key: string): State | Promise<State>;
  /** Resolves once a viewer has got the actor's state. */
  watch?(key: string): Promise<void>;
  /** The number of updates that all viewers have got. */
  updates?(): number;
  end(): unknown;
}

interface Setup {
  /** A new name in each round. */
  readonly type: string;
  /** The process's own database. */
  readonly url: string;
  /** Further options of `host`. */
  readonly options: { readonly freeze?: boolean };
}

type Start = (
  machine: AnyStateMachine,
  setup: Setup,
) => System | Promise<System>;

export const systems: Readonly<Record<string, Start>> = {
  xstate: plainXState,
  send: (machine, setup) => inMemory(machine, setup, "send"),
  ask: (machine, setup) => inMemory(machine, setup, "ask"),
  viewer: withViewer,
  xstate_postgres: plainOnPostgres,
  durable,
};

const patient = { timeoutMs: 120_000 };
const settings = { topologies: {}, warnings: false };

// These serve all rounds of a process.
let memoryNode: Promise<Node> | undefined;
let durableNode: Promise<Node> | undefined;
let pool: pg.Pool | undefined;

function plainXState(
  machine: AnyStateMachine,
): System & { readonly actors: ReadonlyMap<string, AnyActorRef> } {
  const actors = new Map<string, AnyActorRef>();
  return {
    actors,
    event(key, event) {
      if (!actors.has(key)) actors.set(key, createActor(machine).start());
      actors.get(key)!.send(event);
    },
    state: (key) => actors.get(key)!.getSnapshot(),
    end: () => actors.forEach((actor) => actor.stop()),
  };
}

/** Writes the snapshot as JSON after each event. That loses `undefined` and dates, and has no history or receipts. */
async function plainOnPostgres(
  machine: AnyStateMachine,
  { type, url: connectionString }: Setup,
): Promise<System> {
  pool ??= new pg.Pool({ connectionString, max: 8, idleTimeoutMillis: 0 });
  await pool.query(
    "CREATE TABLE IF NOT EXISTS plain (id text PRIMARY KEY, state text COMPRESSION lz4)",
  );
  const text =
    "INSERT INTO plain VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET state = $2";
  const plain = plainXState(machine);
  return {
    ...plain,
    event(key, event) {
      plain.event(key, event);
      const snapshot = plain.actors.get(key)!.getPersistedSnapshot();
      const values = [`${type}/${key}`, JSON.stringify(snapshot)];
      return pool!.query({ name: "put", text, values });
    },
  };
}

/** Keeps the handles, as a program with busy actors would. */
function hosted(node: Node, type: string, call: "send" | "ask") {
  const actors = new Map<string, ReturnType<typeof create>>();
  const create = (key: string) => node.actor(type, key);
  const actorOf = (key: string) =>
    actors.get(key) ?? actors.set(key, create(key)).get(key)!;
  return {
    actors,
    event: (key: string, event: AnyEventObject) =>
      call === "send"
        ? actorOf(key).send(event)
        : actorOf(key).ask(event, patient),
    state: (key: string): Promise<State> => actorOf(key).snapshot(patient),
  };
}

async function inMemory(
  machine: AnyStateMachine,
  { type, options }: Setup,
  call: "send" | "ask",
): Promise<System> {
  const node = await (memoryNode ??= startNode(settings));
  node.host(type, machine, { ...options, store: false });
  return { ...hosted(node, type, call), end() {} };
}

async function durable(
  machine: AnyStateMachine,
  { type, url: store, options }: Setup,
): Promise<System> {
  const node = await (durableNode ??= startNode({
    ...settings,
    durable: { store, state_bytes_max: 2 ** 22, lease_ms: 120_000 },
  }));
  node.host(type, machine, options);
  const { actors, event, state } = hosted(node, type, "ask");
  const end = () =>
    Promise.all([...actors.values()].map((actor) => actor.delete(patient)));
  return { event, state, end };
}

/** Each viewer sees the whole context. It stands in for a client's socket, so that only the server's time counts. */
async function withViewer(
  machine: AnyStateMachine,
  setup: Setup,
): Promise<System> {
  const { type } = setup;
  const system = await inMemory(machine, setup, "ask");
  const view = ({ context }: State) => ({ context });
  const api = serve(await memoryNode!, {
    [type]: { events: [], authorize: () => true, view },
  }, {
    socket: true,
    identify: ({ headers }) => headers.get("user"),
    limits: { updateMs: 0, viewBytes: 2 ** 22 },
  });
  let updates = 0;
  function watch(key: string): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const stream = { revision: 4, subscriptions: [{ type, key }] };
    // The server begins with a string, and accepts the socket with an object. Anything else but a list is a ping.
    const answers: Readonly<Record<string, string>> = {
      '"': '{"revision":4}',
      "{": JSON.stringify([1, "stream", stream]),
    };
    const send = (text: string): void => {
      if (text[0] !== "[") {
        queueMicrotask(() => socket.message(answers[text[0]!] ?? text));
      } else if (!text.includes('"chunk"')) {
        updates++;
        resolve();
      }
    };
    const request = new Request("http://localhost/api/socket", {
      headers: { user: key },
    });
    const socket = api.accept({ send, close: () => socket.close() }, request);
    return promise;
  }
  return { ...system, watch, updates: () => updates, end: () => api.close() };
}
