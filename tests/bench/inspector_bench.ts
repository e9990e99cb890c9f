/**
 * The cost of the inspector for each event, with and without viewers. The actors are a pool of peers, as in a topology.
 * Each heartbeat is an event to the pool and one to a member.
 *
 * Each round measures all cases in one process, so that other programs affect all of them. Frames are created after every
 * 100 ms of work, as in a node that is always busy.
 *
 * @module
 */
import { cpuUsage } from "node:process";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { createMachine } from "xstate";
import {
  type PeerEvent,
  type PeerInput,
  peerMachine,
} from "../../actors/topology/peer.ts";
import type { ViewerOptions } from "../../src/inspector/watch/frame.ts";
import { flushMs, Hub } from "../../src/inspector/watch/hub.ts";
import {
  type AnyRef,
  childOf,
  membersOf,
  pool,
  sessionIdOf,
  startTree,
  type Tree,
} from "../../src/otp/mod.ts";
import type { Clock } from "../../src/ports/world.ts";
import { median, type Row, table } from "./table.ts";

const members = 1_000;
const rounds = 30;
const warmUpRounds = 2;
const partsPerRound = 40;
const eventsPerPart = 1_000;
const hourFlushes = 3_600_000 / flushMs;
const hourEventsPerFlush = 30;

setFlagsFromString("--expose-gc");
const collectGarbage: () => void = runInNewContext("gc");

export async function run(): Promise<readonly Row[]> {
  return [...await costs(), ...await memory()];
}

/** A pool of peers and the hub that watches it. */
interface PeerPool {
  readonly tree: Tree;
  readonly pool: AnyRef;
  readonly clock: BusyClock;
  readonly hub: Hub | undefined;
}

/** A clock that advances only while its own pool works, so that the other pools cause no frames. */
class BusyClock implements Clock {
  #nowMs = 0;
  #due = { fire: () => {}, atMs: Infinity };

  nowMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return this.#nowMs;
  }

  setTimeout(fire: () => void, delayMs: number): void {
    this.#due = { fire, atMs: this.#nowMs + delayMs };
  }

  clearTimeout(): void {
    this.#due.atMs = Infinity;
  }

  /** Advances time and fires the timer if it is due. */
  pass(ms: number): void {
    this.#nowMs += ms;
    if (this.#due.atMs <= this.#nowMs) this.#due.fire();
  }
}

function startPeers(hasHub: boolean): PeerPool {
  const src = pool<PeerEvent, PeerInput>({ logic: peerMachine });
  const tree = startTree(createMachine({ invoke: { src, id: "pool" } }));
  const peers = childOf(tree.root, "pool")!;
  for (let at = 0; at < members; at++) {
    const input: PeerInput = {
      node: `n${at}@10.0.0.1`,
      address: "10.0.0.1",
      lastSeenAtMs: 0,
      silence: { silentAfterMs: 15_000, forgottenAfterMs: 60_000 },
    };
    peers.send({ type: "pool.start", id: `n${at}`, input });
  }
  const clock = new BusyClock();
  const hub = hasHub ? new Hub(tree.root, { clock }) : undefined;
  return { tree, pool: peers, clock, hub };
}

/** Opens a viewer that reads each frame at once. Returns a function that closes it. */
function openViewer(
  { hub, clock }: PeerPool,
  chosen: ViewerOptions,
): () => Promise<void> {
  const viewing = hub!.open();
  // The hub adds a few members at a time.
  while (hub!.watched < members) clock.pass(0);
  viewing.configure(chosen);
  let frames = 0;
  const read = async () => {
    while (await viewing.next() !== undefined) frames++;
  };
  const over = read();
  return async () => {
    viewing.close();
    await over;
    if (frames < 2) throw new Error("The viewer received no frames");
  };
}

function sendHeartbeats({ pool }: PeerPool, count: number): void {
  for (let sent = 0; sent < count; sent++) {
    const event: PeerEvent = {
      type: "heartbeat.received",
      address: "10.0.0.1",
      atMs: sent,
    };
    pool.send({ type: "pool.send", id: `n${sent % members}`, event });
  }
}

async function costs(): Promise<Row[]> {
  // This order gives both kinds heaps of the same age on average.
  const [never, left, leftToo, neverToo] = [false, true, true, false]
    .map(startPeers) as [PeerPool, PeerPool, PeerPool, PeerPool];
  for (const peers of [left, leftToo]) await timeOf(peers, watched);
  const separately = await compare({
    never: [never, neverToo],
    left: [left, leftToo],
  }, () => unwatched);
  // Compare the cases with the same actors.
  const viewers = { unwatched, watched, selected, tree, poolChart, poolTree };
  const pools = Object.fromEntries(
    Object.keys(viewers).map((name) => [name, [left]]),
  ) as Record<keyof typeof viewers, PeerPool[]>;
  const together = await compare(pools, (name) => viewers[name]);
  for (const { tree } of [never, left, leftToo, neverToo]) tree.stop();
  const more = (what: string, value: number): Row => ({
    name: `heartbeat, ${what}`,
    value: (value - 1) * 100,
    unit: "% more",
  });
  return [
    {
      name: "heartbeat, never inspected",
      value: median(separately.never),
      unit: "µs",
    },
    more(
      "after the last viewer left",
      ratio(separately.left, separately.never),
    ),
    more("with a viewer", ratio(together.watched, together.unwatched)),
    more(
      "with a viewer that selected a member",
      ratio(together.selected, together.unwatched),
    ),
    {
      name: "heartbeat, root's tree viewed, against a member's chart",
      value: ratio(together.tree, together.selected),
      unit: "times",
    },
    {
      name: "heartbeat, pool's tree viewed, against the pool's states",
      value: ratio(together.poolTree, together.poolChart),
      unit: "times",
    },
  ];
}

/** Opens a viewer, and returns a function that closes it. Neither is part of the measurement. */
type Viewer = (peers: PeerPool) => () => Promise<void>;

const unwatched: Viewer = () => () => Promise.resolve();
const watched: Viewer = (peers) => openViewer(peers, {});
const selected: Viewer = (peers) =>
  openViewer(peers, {
    selected: sessionIdOf(membersOf(peers.pool).get("n7")!),
  });
const tree: Viewer = (peers) =>
  openViewer(peers, { selected: sessionIdOf(peers.tree.root), messages: true });
// A pool's own events are recorded while it is selected, whichever view is open.
const poolChart: Viewer = (peers) =>
  openViewer(peers, { selected: sessionIdOf(peers.pool) });
const poolTree: Viewer = (peers) =>
  openViewer(peers, { selected: sessionIdOf(peers.pool), messages: true });

/** µs per heartbeat, by name and round. */
async function compare<Name extends string>(
  pools: Readonly<Record<Name, readonly PeerPool[]>>,
  viewerOf: (name: Name) => Viewer,
): Promise<Record<Name, number[]>> {
  const names = Object.keys(pools) as Name[];
  const times = Object.fromEntries(
    names.map((name) => [name, []]),
  ) as unknown as Record<Name, number[]>;
  for (let round = -warmUpRounds; round < rounds; round++) {
    // Alternate the order, so that each follows the others equally often.
    for (const name of round % 2 ? names : names.toReversed()) {
      let us = 0;
      for (const peers of pools[name]) {
        us += await timeOf(peers, viewerOf(name));
      }
      if (round >= 0) times[name].push(us / pools[name].length);
    }
  }
  return times;
}

/** Processor time per heartbeat in µs, including frames and garbage collection. */
async function timeOf(peers: PeerPool, viewer: Viewer): Promise<number> {
  const closeViewer = viewer(peers);
  collectGarbage();
  const before = busyUs();
  for (let part = 0; part < partsPerRound; part++) {
    const began = busyUs();
    sendHeartbeats(peers, eventsPerPart);
    peers.clock.pass((busyUs() - began) / 1_000);
    // Lets the viewer read its frame.
    await null;
  }
  const us = (busyUs() - before) / (partsPerRound * eventsPerPart);
  await closeViewer();
  return us;
}

/** Processor time of this process in µs. Unlike wall-clock time, it excludes other programs. */
function busyUs(): number {
  const { user, system } = cpuUsage();
  return user + system;
}

/** Measures how much the heap grows while a viewer reads the frames of an hour. */
async function memory(): Promise<Row[]> {
  const peers = startPeers(true);
  const closeViewer = selected(peers);
  const pass = async (flushes: number) => {
    for (let flush = 0; flush < flushes; flush++) {
      sendHeartbeats(peers, hourEventsPerFlush);
      peers.clock.pass(flushMs);
      await null;
    }
  };
  await pass(1_000);
  collectGarbage();
  const before = Deno.memoryUsage().heapUsed;
  await pass(hourFlushes);
  collectGarbage();
  const grown = Deno.memoryUsage().heapUsed - before;
  await closeViewer();
  peers.tree.stop();
  const events = hourFlushes * hourEventsPerFlush / 1_000_000;
  const name = `heap that an hour of ${
    events.toFixed(2)
  } million heartbeats adds`;
  return [{ name, value: grown / 1_000, unit: "kB" }];
}

/** The median ratio of the rounds. */
function ratio(times: readonly number[], base: readonly number[]): number {
  return median(times.map((time, round) => time / base[round]!));
}

if (import.meta.main) console.log(table(await run()));
