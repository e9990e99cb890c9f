/**
 * Random programs for the public API: overlapping calls on three simulated nodes while their network fails.
 *
 * A seed determines a program with its arguments. Each operation has a random stream of its own, so it stays the same
 * if others are removed.
 *
 * @module
 */
import process from "node:process";
import { fromTransition } from "xstate";
import type { ActorEvent } from "../../src/api/erlang.ts";
import {
  ActorError,
  connectOverlay,
  DistributionError,
  HttpError,
  type Node,
  type NodeEvent,
  OverlayError,
  TopologyError,
} from "../../mod.ts";
import { type RunningNode, runNode } from "../../src/node.ts";
import type { AnyRef } from "../../src/otp/mod.ts";
import type { NodeSettings } from "../../src/protocol/settings/node.ts";
import {
  SeededRandom,
  type Simulation,
  simulation,
} from "../../src/sim/mod.ts";
import { dialsMax } from "../../src/protocol/distribution/dial_queues.ts";
import { HttpPorts } from "./http_ports.ts";
import { MessageAudit } from "./message_audit.ts";
import {
  type Draw,
  faults,
  joinRoom,
  messageCalls,
  type MessagePlace,
  pausesMs,
} from "./message_programs.ts";

/** Number of operations in a program. */
const operationsPerProgram = 30;
const operationsAboutMessages = 15;

/**
 * Time limit for calls to settle after the network works again, in virtual ms. Allows a few attempts to reach a node
 * that is gone.
 */
const settledWithinMs = 60_000;

/** One in this many programs is about messages. */
const messageProgramsEvery = 5;

/** Time limit for events to arrive after the network works again, in virtual ms. Sockets retry every 30 s. */
const deliveredWithinMs = 60_000;

/** One of the nodes, with the others. */
interface Place extends MessagePlace {
  readonly others: readonly string[];
  /** Starts another node on this host. */
  start(settings: NodeSettings): Promise<unknown>;
}

/** A call in a program. */
export interface Operation {
  /** Index of the node, 0 to 2. */
  readonly at: number;
  /** Pause before the call, in ms. */
  readonly afterMs: number;
  /** Description for reports. */
  readonly text: string;
  /** Whether it may be pending until the node stops. */
  readonly isLasting?: boolean;
  readonly run: (place: Place) => unknown;
}

type Call = Omit<Operation, "at" | "afterMs">;

const distribution = { cookie: "monster" };
const key = "correct horse battery staple";
const names = ["x", "x", "y"];
const ports = [7_001, 7_002, 7_003];

/** Settings of two kinds of overlays. Their ports may be in use by another one. */
function overlaySettings(draw: Draw) {
  const keys = { port: 6_666, symmetric_key: key, secret: "hush-a-bye" };
  return draw([true, true, false])
    ? { ...keys, multicast: { ip: "239.1.2.3", local_port: draw(ports) } }
    : { ...keys, ip: "0.0.0.0" };
}

/** The overlay or topology added last, or a name that doesn't exist. */
function latest(parts: Pick<Node["overlays"], "names">): string {
  return parts.names().at(-1) ?? "none";
}

/** Ends an iteration over events while it waits for one. */
async function leave(events: AsyncIterable<unknown>): Promise<void> {
  const iterator = events[Symbol.asyncIterator]();
  void iterator.next();
  await iterator.return!();
}

async function readSome(
  events: AsyncIterable<unknown>,
  count: number,
): Promise<void> {
  let read = 0;
  for await (const _event of events) if (++read >= count) break;
}

/** Answers calls, and crashes on a cast. */
const logic = fromTransition((count: number, event: ActorEvent) => {
  if (event.type === "call") event.reply(count);
  if (event.type === "cast") throw new Error("crash requested");
  return count + 1;
}, 0);

/** Operations of programs, repeated to make them more likely. */
const calls: readonly ((draw: Draw) => Call)[] = [
  ...twice((draw) => {
    const name = draw(names), settings = overlaySettings(draw);
    return {
      text: `overlays.add(${name}, ${JSON.stringify(settings)})`,
      run: ({ node }) => node.overlays.add(name, settings),
    };
  }),
  ...twice((draw) => {
    const settings = overlaySettings(draw);
    return {
      text: `overlays.reconfigure(latest, ${JSON.stringify(settings)})`,
      run: ({ node: { overlays } }) =>
        overlays.reconfigure(latest(overlays), settings),
    };
  }),
  () => ({
    text: "overlays.remove(latest)",
    run: ({ node: { overlays } }) => overlays.remove(latest(overlays)),
  }),
  () => ({
    text: "leave overlays.subscribe(latest)",
    run: ({ node: { overlays } }) =>
      leave(overlays.subscribe(latest(overlays), ["chat"])),
  }),
  () => ({
    text: "overlays.publish(latest)",
    run: ({ node: { overlays } }) =>
      void overlays.publish(latest(overlays), "chat", []),
  }),
  ...twice((draw) => {
    const name = draw(names), port = draw(ports);
    return {
      text: `topologies.add(${name}, ${port})`,
      run: ({ node }) => node.topologies.add(name, { port }),
    };
  }),
  ...twice((draw) => {
    const port = draw(ports);
    return {
      text: `topologies.reconfigure(latest, ${port})`,
      run: ({ node: { topologies } }) =>
        topologies.reconfigure(latest(topologies), { port }),
    };
  }),
  () => ({
    text: "topologies.remove(latest)",
    run: ({ node: { topologies } }) => topologies.remove(latest(topologies)),
  }),
  ...twice((draw) => {
    const index = draw([0, 1]);
    return {
      text: `connect(${index})`,
      run: ({ node, others }) => node.connect(others[index]!),
    };
  }),
  (draw) => {
    const nodes = draw([
      silent.slice(-1),
      silent.slice(-1),
      silent.slice(-1),
      silent,
    ]);
    return {
      text: `connect(${nodes.length} silent nodes)`,
      run: ({ node }) => Promise.all(nodes.map((name) => node.connect(name))),
    };
  },
  (draw) => {
    const index = draw([0, 1]);
    return {
      text: `disconnect(${index})`,
      run: ({ node, others }) => node.disconnect(others[index]!),
    };
  },
  (draw) => {
    const name = draw(silent.slice(-2));
    return {
      text: `disconnect(${name})`,
      run: ({ node }) => node.disconnect(name),
    };
  },
  (draw) => {
    const port = draw([0, ...ports]);
    return {
      text: `reconfigureDistribution(${port})`,
      run: ({ node }) =>
        node.reconfigureDistribution({ cookie: "monster", port }),
    };
  },
  (draw) => {
    const settings = draw([undefined, { port: 8_001 }, { port: 8_002 }]);
    return {
      text: `reconfigureHttp(${JSON.stringify(settings)})`,
      run: ({ node }) => node.reconfigureHttp(settings),
    };
  },
  ...twice((draw) => {
    const name = draw(names),
      restart = draw(["permanent", "temporary"] as const);
    return {
      text: `spawn(${name}, ${restart})`,
      run: ({ node }) => void node.erlang.spawn(name, logic, { restart }),
    };
  }),
  (draw) => {
    const name = draw(names), index = draw([0, 1]);
    return {
      text: `crash ${name} of ${index}`,
      run: ({ node, others }) =>
        void node.erlang.actor({ name, node: others[index]! }).cast(0),
    };
  },
  ...twice((draw) => {
    const name = draw(names), index = draw([0, 1]);
    const timeoutMs = draw([100, 500]);
    return {
      text: `call ${name} of ${index} within ${timeoutMs} ms`,
      run: ({ node, others }) =>
        node.erlang.actor({ name, node: others[index]! }).call(0, {
          timeoutMs,
        }),
    };
  }),
  (draw) => {
    const name = draw(names), index = draw([0, 1]);
    return {
      text: `watch ${name} of ${index}`,
      isLasting: true,
      run: ({ node, others }) =>
        node.erlang.actor({ name, node: others[index]! }).monitor().down,
    };
  },
  () => ({
    text: "read a subscription to overlay latest",
    isLasting: true,
    run: ({ node: { overlays } }) =>
      Array.fromAsync(overlays.subscribe(latest(overlays), ["chat"])),
  }),
  (draw) => {
    const port = draw(ports);
    return {
      text: `connectOverlay(${port}), publish and close()`,
      run: async ({ sim, host, audit }) => {
        const settings = { port, symmetric_key: key, secret: "own" };
        const member_name = `client ${sim.random.next()}`;
        const client = await connectOverlay(
          { ...settings, member_name, answer_within: 1 },
          sim.host(host.address),
        );
        audit.watchClient(client, "chat");
        client.publish("chat", []);
        await client.close();
      },
    };
  },
  (draw) => {
    const count = draw([1, 3, Infinity]);
    return {
      text: `read ${count} events and leave`,
      isLasting: true,
      run: ({ node }) => readSome(node.events, count),
    };
  },
  () => ({
    text: "leave events",
    run: ({ node }) => leave(node.events),
  }),
  () => ({
    text: "cancel a stream of events",
    run: ({ node }) => {
      const reader = ReadableStream.from(node.events).getReader();
      void reader.read();
      return reader.cancel();
    },
  }),
  (draw) => {
    const place = draw([0.1, 0.3, 0.5, 0.7, 0.9]);
    return {
      text: `restart the actor at ${place} of the tree`,
      run: ({ node }) => {
        const paths = [...node.tree()].map(({ path }) => path).slice(1);
        node.restart(paths[Math.floor(place * paths.length)] ?? "none");
      },
    };
  },
  (draw) => {
    const port = draw([0, ...ports]);
    const settings = {
      topologies: {},
      distribution: { cookie: "monster", port },
    };
    return {
      text: `startNode(${JSON.stringify(settings)})`,
      run: ({ start }) => start(settings),
    };
  },
  (draw) => {
    const stops = draw([false, false, true]);
    return {
      text: stops ? "stop()" : "peers()",
      run: ({ node }) => stops ? node.stop() : void node.peers(),
    };
  },
  ...twice((draw) => {
    const fault = draw(Object.keys(faults) as (keyof typeof faults)[]);
    return { text: fault, run: (place) => faults[fault](place) };
  }),
];

/** Nodes that never answer. Only a few are dialled at the same time, so the last two wait. */
const silent = Array.from(
  { length: dialsMax + 2 },
  (_, at) => `s@10.0.9.${at + 1}`,
);

function twice(item: (draw: Draw) => Call): readonly ((draw: Draw) => Call)[] {
  return [item, item];
}

/** Whether the program of a seed is about messages between members of an overlay. These take minutes. */
function isAboutMessages(seed: number): boolean {
  return seed % messageProgramsEvery === 0;
}

export function programOf(seed: number): readonly Operation[] {
  const [choices, pauses, length] = isAboutMessages(seed)
    ? [messageCalls, pausesMs, operationsAboutMessages]
    : [calls, [0, 0, 0, 0, 0, 0, 1, 20, 100], operationsPerProgram];
  return Array.from({ length }, (_, index) => {
    const random = new SeededRandom(`${seed}/${index}`);
    const draw: Draw = (choices) =>
      choices[Math.floor(random.next() * choices.length)]!;
    return {
      at: draw([0, 0, 0, 0, 1, 2]),
      afterMs: draw(pauses),
      ...draw<(draw: Draw) => Call>(choices)(draw),
    };
  });
}

/**
 * Runs a program, repairs the network and stops the nodes.
 *
 * @returns The problems: calls that did not settle, undocumented errors, and anything left open.
 */
export async function faultsOf(
  seed: number,
  program: readonly Operation[],
): Promise<readonly string[]> {
  const faults: string[] = [];
  const note = (reason: unknown) => {
    faults.push(`unhandled: ${textOf(reason)}`);
  };
  process.on("unhandledRejection", note);
  try {
    const run = new Run(seed, faults);
    await run.program(program);
    await run.end();
  } finally {
    process.off("unhandledRejection", note);
  }
  return faults;
}

const addresses = ["10.0.0.1", "10.0.0.2", "10.0.0.3"];

class Run {
  readonly #sim: Simulation;
  readonly #faults: string[];
  readonly #nodes: RunningNode[] = [];
  readonly #http = addresses.map(() => new HttpPorts());
  readonly #audit: MessageAudit;
  readonly #hasRoom: boolean;
  /** Pending calls, and those that may be pending until their node stops. */
  readonly #pending = new Set<string>();
  readonly #lasting = new Set<string>();
  /** Actors that have started and not ended. */
  readonly #actors = new Set<AnyRef>();

  constructor(seed: number, faults: string[]) {
    this.#sim = simulation({ seed });
    this.#hasRoom = isAboutMessages(seed);
    this.#audit = new MessageAudit(() => this.#sim.clock.nowMs());
    this.#faults = faults;
  }

  async program(program: readonly Operation[]): Promise<void> {
    const places = await this.#places();
    for (const [index, operation] of program.entries()) {
      const { at, afterMs, text, run, isLasting } = operation;
      if (afterMs > 0) await this.#sim.advanceAsync(afterMs);
      const pending = isLasting ? this.#lasting : this.#pending;
      const call = `${index + 1}. n${at + 1} ${text}`;
      this.#call(call, () => run(places[at]!), pending);
    }
    const { network } = this.#sim;
    network.heal();
    network.setConditions({ lossRate: 0 });
    for (const { host } of places) {
      this.#sim.host(host.address).clock.wake();
      host.setInterface("up");
      host.refuseBinds(null);
    }
    await this.#settle(settledWithinMs);
    this.#audit.endProgram();
    for (let ms = 0; ms < deliveredWithinMs; ms += stepMs) {
      if (this.#audit.late().length === 0) return;
      await this.#sim.advanceAsync(stepMs);
    }
    this.#faults.push(...this.#audit.late());
  }

  async end(): Promise<void> {
    const { network, clock } = this.#sim;
    for (const node of this.#nodes) {
      this.#call(`stop() of ${node.name}`, () => node.stop());
    }
    for (const text of this.#lasting) this.#pending.add(text);
    // Overlays wait up to two seconds for acknowledgements.
    await this.#settle(3_000);
    // Datagrams are still delivered after their senders have ended, and TCP repeats its segments.
    for (let ms = 0; ms < 10_000 && clock.timersWaiting > 0; ms += 1_000) {
      this.#sim.advance(1_000);
    }
    const left = [
      ...network.openSockets().map(({ host, port }) => `${host}:${port}`),
      ...this.#http.flatMap((ports) => ports.open()),
      ...[...this.#actors].map(({ id }) => `actor ${id}`),
      ...clock.timersWaiting > 0 ? [`${clock.timersWaiting} timers`] : [],
    ];
    if (left.length > 0) this.#faults.push(`left open: ${left.join(", ")}`);
    this.#faults.push(...this.#audit.faults());
  }

  /** Starts the three nodes. The last one has no distribution. */
  async #places(): Promise<readonly Place[]> {
    const names = addresses.map((address) => `n@${address}`);
    const starting = names.map((name, at) =>
      this.#start(at, { name, topologies: {}, ...at < 2 && { distribution } })
    );
    this.#sim.advance(10);
    const nodes = await Promise.all(starting);
    if (this.#hasRoom) await joinRoom(this.#sim, nodes);
    return nodes.map((node, at) => ({
      sim: this.#sim,
      node,
      host: this.#sim.network.host(addresses[at]!),
      others: names.filter((name) => name !== node.name),
      audit: this.#audit,
      start: (settings) => this.#start(at, settings),
    }));
  }

  async #start(at: number, settings: NodeSettings): Promise<Node> {
    const world = { ...this.#sim.host(addresses[at]!), http: this.#http[at]! };
    const onEvent = (event: NodeEvent) => this.#audit.record(event);
    const node = await runNode(settings, { world, onEvent });
    this.#audit.watch(node);
    this.#nodes.push(node);
    node.lifecycle.subscribe(({ type }, ref) => {
      if (type === "started") this.#actors.add(ref);
      else if (type !== "restarted") this.#actors.delete(ref);
    });
    return node;
  }

  #call(text: string, call: () => unknown, pending = this.#pending): void {
    const settle = () => {
      this.#pending.delete(text);
      this.#lasting.delete(text);
    };
    const check = (error: unknown) => {
      settle();
      if (!isPromised(error)) this.#faults.push(`${text}: ${textOf(error)}`);
    };
    try {
      const result = call();
      if (!(result instanceof Promise)) return;
      pending.add(text);
      result.then(settle, check);
    } catch (error) {
      check(error);
    }
  }

  /** Moves time forward until all calls have settled. */
  async #settle(limitMs: number): Promise<void> {
    await this.#sim.advanceAsync(0);
    for (let ms = 0; ms < limitMs && this.#pending.size > 0; ms += stepMs) {
      this.#sim.advance(stepMs);
      await this.#sim.advanceAsync(0);
    }
    for (const text of this.#pending) this.#faults.push(`pending: ${text}`);
    this.#pending.clear();
  }
}

const stepMs = 250;

/** Whether the API documents such an error. */
function isPromised(error: unknown): boolean {
  return error instanceof OverlayError || error instanceof TopologyError ||
    error instanceof DistributionError || error instanceof HttpError ||
    error instanceof ActorError;
}

function textOf(error: unknown): string {
  return error instanceof Error ? error.stack ?? error.message : String(error);
}

/**
 * Removes operations from a failing program while it still fails.
 *
 * @returns The shorter program and its problems.
 */
export async function shortened(
  seed: number,
  program: readonly Operation[],
): Promise<readonly [readonly Operation[], readonly string[]]> {
  let best = program, faults = await faultsOf(seed, program);
  for (let size = program.length >> 1; size >= 1; size >>= 1) {
    for (let at = 0; at < best.length;) {
      const shorter = best.toSpliced(at, size);
      const others = await faultsOf(seed, shorter);
      if (others.length > 0) [best, faults] = [shorter, others];
      else at += size;
    }
  }
  return [best, faults];
}
