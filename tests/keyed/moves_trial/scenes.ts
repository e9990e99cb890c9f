/**
 * Short stories for the rules that a society of keys rarely meets.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { refTo } from "rookery/durable";
import * as x from "xstate";
import { keysUpTo } from "../room.ts";
import { Cluster, type Rule } from "./cluster.ts";
import { Dice } from "./dice.ts";

type Scene = (cluster: Cluster, dice: Dice) => Promise<void>;

const counter = x.createMachine({
  context: { n: 0 },
  on: { add: { actions: x.assign({ n: ({ context }) => context.n + 1 }) } },
});

/** By what they show. */
const scenes: Record<string, Scene> = {
  "a host that is connecting over a slow link isn't alone": slowHandshake,
  "a host that can't reach anybody doesn't wait for them": nobodyThere,
  "a long handover outlasts the default drain, but not drain_ms": longHandover,
  "keys on one node don't call each other on one stack": localChain,
  "of two copies, the used one stays, or else the older": twoCopies,
};

/** A saved key doesn't start beyond a network partition, so it has no second copy. */
export function scenesFor(isSaved: boolean): [name: string, Scene][] {
  return Object.entries(scenes).filter(([, scene]) =>
    !isSaved || scene !== twoCopies
  );
}

/** Returns the first fault. */
export function playScene(
  scene: Scene,
  seed: number,
  isSaved: boolean,
): Promise<string | undefined> {
  const cluster = new Cluster(seed, isSaved);
  return cluster.play(() => scene(cluster, new Dice(`scene ${seed}`)));
}

async function slowHandshake(cluster: Cluster, { below, pick }: Dice) {
  const isGossip = pick([true, false]), keys = keysUpTo(6);
  const settings = isGossip
    ? { topologies: { gossip: { announce: true } } }
    : {};
  const old = await startHost(cluster, [], settings),
    delayMs = 200 + below(200);
  await add(old, keys);
  setDelay(cluster, delayMs);
  cluster.mayLose = () => true;
  const next = await startHost(cluster, isGossip ? [] : [old.name], settings);
  if (!isGossip && pick([true, false])) {
    // These calls must not start second copies.
    await add(next, keys);
    await cluster.stop(old);
    return await expectAll(cluster, next, keys, 2, "connecting");
  }
  // It may stop before it is connected.
  if (!isGossip) old.connect(next.name).catch(() => {});
  // By then, the old node has heard from the other one once.
  await cluster.sleep(3 * delayMs);
  await cluster.stop(old);
  await expectAll(cluster, next, keys, 1, "connecting");
}

async function nobodyThere(cluster: Cluster, { pick }: Dice) {
  const kind = pick(["no host", "no node", "another cookie"]);
  const other = await cluster.start(
    [],
    {},
    { cookie: "the cookie of another cluster" },
  );
  if (kind === "no host") cluster.sim.network.partition([["10.0.0.1"]]);
  const node = await startHost(cluster, [
    kind === "no node" ? "absent@10.0.0.1" : other.name,
  ]);
  const sinceMs = cluster.now;
  await add(node, ["1"]);
  const callMs = cluster.now - sinceMs;
  cluster.expect(
    callMs < 2_250,
    "connecting",
    `with ${kind}, the first call takes ${callMs} ms`,
  );
  cluster.mayLose = () => true;
  const stopMs = await cluster.stop(node);
  cluster.expect(
    stopMs < 250,
    "connecting",
    `with ${kind}, the stop takes ${stopMs} ms`,
  );
}

async function longHandover(cluster: Cluster, { pick }: Dice) {
  const drainMs = pick([undefined, undefined, 2_000]);
  const keys = keysUpTo(drainMs ? 1_200 : 2_500);
  const old = await startHost(
    cluster,
    [],
    drainMs ? { drain_ms: drainMs } : {},
  );
  const next = await cluster.start([old.name]);
  await add(old, keys);
  setDelay(cluster, 350);
  cluster.mayLose = () => true;
  cluster.host(next, "room", counter);
  await cluster.sleep(400);
  const tookMs = await cluster.stop(old);
  setDelay(cluster, 1);
  if (!drainMs) return await expectAll(cluster, next, keys, 1, "drain");
  cluster.expect(
    tookMs <= drainMs + 50,
    "drain",
    `a drain of ${drainMs} ms takes ${tookMs} ms`,
  );
}

/** An event passes through many keys, or many times between two. */
async function localChain(cluster: Cluster, { pick }: Dice) {
  const [hops, width] = pick<[number, number]>([[1_200, 1_200], [12_000, 2]]);
  const node = await cluster.start([]), usesHandle = pick([true, false]);
  let reached = 0, reachedAtTimer = hops, isSending = false;
  const pass = x.enqueueActions(({ event: { n }, enqueue }: any) => {
    const next = { type: "pass", n: n + 1 }, key = `${(n + 1) % width}`;
    enqueue(() => {
      reached = n;
      cluster.expect(!isSending, "local", `hop ${n} runs inside its sender`);
    });
    if (n === 1) {
      cluster.sim.clock.setTimeout(() => reachedAtTimer = reached, 0);
    }
    if (n === hops) return;
    if (!usesHandle) return enqueue.sendTo(refTo("cell", key), next);
    enqueue(() => {
      isSending = true;
      node.actor("cell", key).send(next);
      isSending = false;
    });
  });
  cluster.host(
    node,
    "cell",
    x.createMachine({ on: { pass: { actions: pass } } }),
  );
  cluster.mayLose = () => true;
  node.actor("cell", "1").send({ type: "pass", n: 1 });
  const hasArrived = await cluster.until(() => reached === hops, 10_000);
  cluster.expect(
    hasArrived,
    "local",
    `the event gets to hop ${reached} of ${hops}`,
  );
  cluster.expect(
    hops < 10_000 || reachedAtTimer < hops,
    "local",
    "no timer runs while two keys exchange events",
  );
}

async function twoCopies(cluster: Cluster, { below, pick }: Dice) {
  const { sim } = cluster, options = { singleton: "main" };
  const isOlderUsed = pick([true, true, false]);
  const isYoungerUsed = !isOlderUsed || pick([true, false]);
  cluster.mayLose = ({ reason }) => reason === "superseded";
  sim.network.partition([["10.0.0.1"]]);
  for (const address of ["10.0.0.1", "10.0.0.2"]) {
    sim.host(address).clock.aheadMs = pick([0, -120_000, 120_000]);
  }
  const older = await startHost(cluster, [], {}, options);
  await cluster.sleep(3_000 + below(5_000));
  const younger = await startHost(cluster, [], {}, options);
  const keys = ["main", ...keysUpTo(4)];
  for (
    const [node, times] of [
      [older, isOlderUsed ? 2 : 0],
      [younger, isYoungerUsed ? 1 : 0],
    ]
  ) {
    await Promise.all(keys.map((key) => node.actor("room", key).snapshot()));
    for (let time = 0; time < times; time++) await add(node, keys);
  }
  sim.network.heal();
  await younger.connect(older.name);
  await cluster.sleep(3_000);
  await expectAll(cluster, older, keys, isOlderUsed ? 2 : 1, "copies");
}

async function startHost(
  cluster: Cluster,
  connect: string[],
  settings = {},
  options = {},
): Promise<any> {
  const node = await cluster.start(connect, settings);
  cluster.host(node, "room", counter, options);
  return node;
}

function add(node: any, keys: string[]): Promise<any[]> {
  return Promise.all(
    keys.map((key) =>
      node.actor("room", key).ask({ type: "add" }, { timeoutMs: 30_000 })
    ),
  );
}

/** Expects that each key has counted to `n`. */
async function expectAll(
  cluster: Cluster,
  node: any,
  keys: string[],
  n: number,
  rule: Rule,
): Promise<void> {
  const wrong =
    (await add(node, keys)).filter(({ context }) => context.n !== n + 1).length;
  cluster.expect(
    wrong === 0,
    rule,
    `${wrong} of ${keys.length} keys have lost their state`,
  );
}

function setDelay({ sim }: Cluster, ms: number): void {
  sim.network.setConditions({ delayMsMin: ms, delayMsMax: ms });
}
