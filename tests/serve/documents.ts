/**
 * A document with each kind of value, and its host, server and clients, on the simulated clock.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { startNode } from "rookery";
import { connect } from "rookery/client";
import { MemoryStore } from "rookery/durable";
import { serve } from "rookery/serve";
import { simulation } from "rookery/sim";
import { assign, createMachine } from "xstate";
import { Peer } from "../../src/protocol/messaging/peer.ts";
import { jsonText } from "../../src/serve/json.ts";
import { numbers } from "./room.ts";

export interface RichState {
  text: string;
  readonly notes: { id: number; at: Date; owner: string | undefined }[];
  readonly byId: Map<string, { x: number }>;
  readonly tags: Set<string>;
  readonly bytes: Uint8Array;
  readonly points: number[];
  /** No edit changes it. */
  readonly fixed: object;
}

export function richState(size: number): RichState {
  return {
    text: numbers(size).join(" \u{1f600} word "),
    notes: numbers(size).map((id) => ({
      id,
      at: new Date(id),
      owner: undefined,
    })),
    byId: new Map(numbers(size).map((x) => [`key ${x}`, { x }])),
    tags: new Set(numbers(size).map((n) => `the tag ${n}`)),
    bytes: Uint8Array.from(numbers(10 * size)),
    points: numbers(3 * size).map((n) => n * 7_919 % 4_001),
    fixed: { since: new Date(0), limit: Infinity, owners: ["ann"] },
  };
}

const edits: readonly ((state: RichState, n: number) => unknown)[] = [
  (state, n) => state.text = state.text.replace("word", `typed ${n}`),
  ({ notes }, n) => notes[n % notes.length]!.at.setTime(1_000 * n),
  ({ notes }, n) => notes[3]!.owner = n % 4 ? "ann" : undefined,
  ({ notes }) => notes.unshift(notes.pop()!),
  ({ byId }, x) => byId.set(`new ${x}`, { x }),
  ({ byId }) => [...byId.values()].at(-1)!.x++,
  ({ byId }) => byId.size > 1 && byId.delete([...byId.keys()][0]!),
  ({ tags }, n) => tags.add(`new ${n}`).delete([...tags][0]!),
  ({ bytes }, n) => bytes[n % bytes.length]!++,
  ({ points }, n) => points.push(points.shift()! + n),
];

export const EDITS: number = edits.length;

export function editInPlace(state: RichState, n: number): void {
  edits[n % EDITS]!(state, n);
}

const today = { startNode, serve, connect, MemoryStore };

interface SiteOptions {
  readonly kind: "memory" | "saved" | "durable" | "spawned";
  readonly isFar: boolean;
  readonly authorize?: (request: any) => unknown;
  readonly host?: typeof today;
  readonly server?: typeof today;
}

interface Viewer {
  readonly actor: any;
  /** The chunks of its event streams. */
  readonly received: string[];
}

interface Site extends AsyncDisposable {
  readonly sim: ReturnType<typeof simulation>;
  /** A test makes each edit here too. */
  readonly expected: RichState;
  /** The answers that nodes of today's version have sent or received. */
  readonly betweenNodes: string[];
  join(version?: typeof today): Promise<Viewer>;
  assertShown(snapshot: any): void;
}

export async function documentSite(
  { kind, isFar, authorize = () => true, host = today, server = today }:
    SiteOptions,
): Promise<Site> {
  const sim = simulation({ seed: 1 }), { clock } = sim.host("10.0.0.9");
  const made = new AsyncDisposableStack(), expected = richState(200);
  const start = async (
    version: typeof today,
    address: string,
    more = {},
  ): Promise<any> =>
    made.use(
      await sim.settle(version.startNode<any>({
        name: `web@${address}`,
        topologies: {},
        warnings: false,
        distribution: { cookie: "biscuit", connect: ["web@10.0.0.1"] },
        ...more,
      }, sim.host(address))),
    );
  const node = await start(host, "10.0.0.1", {
    durable: { store: made.use(new host.MemoryStore()) },
  });
  const machine = createMachine({
    context: (): any => richState(200),
    on: {
      edit: {
        actions: assign(({ context, event }: any) => {
          const next = kind === "durable"
            ? structuredClone(context)
            : { ...context };
          editInPlace(next, event.n);
          return next;
        }),
      },
    },
  });
  const spawned = kind === "spawned";
  if (spawned) node.spawn("document", machine);
  else {
    node.host(
      "document",
      machine,
      {
        memory: { store: false },
        saved: { store: { everyMs: 1_000 } },
        durable: {},
      }[kind],
    );
  }
  const view = {
    snapshot: ({ context }: any) => ({ context }),
    emitted: { edited: () => ({}) },
  };
  const api = server.serve(
    isFar ? await start(server, "10.0.0.2") : node,
    {
      document: {
        events: ["edit"],
        authorize,
        view,
        ...spawned && { spawned },
      },
    } as any,
    { clock },
  );
  await sim.advanceAsync(4_000);
  const { receive, post } = Peer.prototype, betweenNodes: string[] = [];
  made.defer(() => void Object.assign(Peer.prototype, { receive, post }));
  Peer.prototype.receive = function (message, isMarked) {
    if (message[0] === 3) betweenNodes.push(JSON.stringify(message));
    return receive.call(this, message, isMarked);
  };
  Peer.prototype.post = function (text) {
    // A copied snapshot never leaves its node.
    if (typeof text === "string") betweenNodes.push(text);
    post.call(this, text);
  };
  return {
    sim,
    expected,
    betweenNodes,
    async join(version = today) {
      const received: string[] = [];
      const client: any = version.connect("http://localhost/api", {
        clock,
        async fetch(url, init) {
          const response = await api(new Request(url, init));
          if (!url.endsWith("/stream")) return response;
          const noted = new TransformStream({
            transform(chunk, to) {
              received.push(new TextDecoder().decode(chunk));
              to.enqueue(chunk);
            },
          });
          return new Response(response.body!.pipeThrough(noted), response);
        },
      });
      made.defer(() => client.close());
      const actor = client.actor("document", ...spawned ? [] : ["1"]);
      actor.subscribe({});
      await sim.advanceAsync(1_000);
      return { actor, received };
    },
    assertShown: ({ context }) =>
      assert.equal(JSON.stringify(context), jsonText(expected)),
    [Symbol.asyncDispose]: () => sim.settle(made.disposeAsync()),
  };
}
