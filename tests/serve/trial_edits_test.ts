/**
 * A seeded trial of optimistic edits, for each kind of actor and each transport. A failure names the rule that was broken.
 *
 * 1. An edit shows before `send` returns.
 * 2. A page shows a view from the server, plus exactly those of its own edits that this view lacks, in order.
 * 3. An edit vanishes only if its promise rejects, or if a crash or a partition loses the state that had it.
 * 4. An edit waits as long as the page is open, unless three hosts die meanwhile, and counts once. `unconfirmed` counts the waiting ones.
 * 5. Others' changes keep arriving meanwhile. At rest, the page shows the server's view.
 * 6. An edit costs bytes in proportion to its change.
 * 7. An edit runs only as the user who made it. It outlasts an expired login, and a brief failure of `authorize`.
 * 8. Its permission never rests on a state that the page's earlier edits have changed.
 *
 * `TRIAL_SEEDS=101-200` runs this range of seeds.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { isFullRun, scenario } from "../support/sim_scenario.ts";
import { type Trial, trialOf } from "./trial/rules.ts";
import { changeAccess } from "./trial_edits/access.ts";
import { type Cluster, clusterOf, digestOf } from "./trial_edits/cluster.ts";
import {
  type Page,
  pageOf,
  type Visitor,
  visitorOf,
} from "./trial_edits/pages.ts";

interface World {
  readonly trial: Trial;
  readonly cluster: Cluster;
  readonly pages: readonly Page[];
  /** It predicts nothing. */
  readonly bystander: Visitor;
}

const tick = { type: "tick" };

/** The rules say nothing about ordinary calls. */
const mayFail = (call: Promise<unknown>) => Promise.allSettled([call]);

const name = "edits show at once and count once";
const [from, to = from] = Deno.env.get("TRIAL_SEEDS")?.split("-").map(Number) ??
  [];
const count = isFullRun ? 24 : 8;
if (!from) scenario(name, run, { known: [173, 255], count });
else {
  for (let seed = from; seed <= to!; seed++) {
    Deno.test(`${name}: seed ${seed}`, () => run(seed));
  }
}

async function run(seed: number): Promise<void> {
  const trial = trialOf(seed);
  trial.isCalm = true;
  const cluster = await clusterOf(trial);
  if (cluster.kind === "saved" && trial.chance(30)) {
    await forgetVisitors(trial, cluster);
  }
  // Two pages belong to the same user.
  const pages = [..."abcd"].map((name, at) =>
    pageOf(trial, cluster, name, "aacd"[at]!)
  );
  const bystander = visitorOf(trial, cluster, "e");
  const world = { trial, cluster, pages, bystander };
  bystander.actor.subscribe({});
  try {
    if (trial.chance(80)) await trial.pass(1_000);
    await storm(world);
    await comeToRest(world);
    const player = pages[trial.random(pages.length)]!;
    // A socket that returns after a long pause brings a view, so a second round may be needed.
    const isCheap = await play(world, player) < 7_000 ||
      await play(world, player) < 7_000;
    trial.check(
      isCheap,
      "6: 41 small edits have cost as much as a view of 8 kB",
    );
    await crashAfterSlowEdit(world, player);
    await changeAccess(trial, cluster);
    await finish(world, player);
  } finally {
    for (const { client } of [...pages, bystander]) client.close();
  }
}

async function forgetVisitors(trial: Trial, cluster: Cluster): Promise<void> {
  for (let n = 0; n < 70; n++) {
    await trial.sim.settle(
      visitorOf(trial, cluster, `visitor ${n}`).actor.send(tick),
    );
  }
  await trial.pass(310_000);
  await trial.sim.settle(cluster.room.ask(tick));
  await trial.pass(2_000);
}

async function storm(world: World): Promise<void> {
  const { trial, pages } = world, { random, chance } = trial;
  const longAt = chance(50) ? random(2) * random(120) : -1;
  trial.isCalm = false;
  for (let step = 0; step < 120; step++) {
    const page = pages[random(pages.length)]!;
    if (step === longAt) await longTunnel(world, page);
    else act(world, page);
    await trial.pass(chance(10) ? random(4_000) : random(80));
    for (const { latest, waiting, name } of pages) {
      trial.check(
        !latest || latest.unconfirmed === waiting(),
        `4: ${name} miscounts its edits`,
      );
    }
  }
}

function act({ trial, cluster, bystander }: World, page: Page): void {
  const { random, chance, hasDeaths } = trial, { cuts } = page.network;
  // Half of the seeds have partitions, and outages of the store.
  const dice = random(trial.seed % 4 < 2 ? 106 : 100);
  if (dice < 68) {
    for (let burst = chance(20) ? 1 + random(8) : 1; burst > 0; burst--) {
      page.edit();
    }
  } else if (dice < 80) {
    const { actor } = chance(20) ? bystander : page;
    mayFail(
      actor[chance(50) ? "ask" : "send"](
        tick,
        chance(20) ? { timeoutMs: 90 } : {},
      ),
    );
  } else if (dice < 87) [...cuts][random(cuts.size)]?.(chance(25));
  else if (dice < 89) page.tunnel(random(chance(30) ? 50_000 : 4_000));
  else if (dice < 92) {
    const { unsubscribe } = page.client.actor("room", "2").subscribe({});
    trial.clock.setTimeout(unsubscribe, random(900));
  } else if (dice < 96) cluster.change("replaceHost");
  else if (dice >= 103) cluster.change("partition");
  else if (dice >= 100) cluster.change("stopStore");
  else if (hasDeaths && dice < 99) cluster.change("killHost");
  else if (hasDeaths) mayFail(cluster.room.ask({ type: "boom" }));
}

/** All pages are away for so long that a saved room leaves the memory, and a durable one forgets request ids. */
async function longTunnel(
  { trial, cluster, pages, bystander }: World,
  page: Page,
): Promise<void> {
  const { random, chance, pass, clock } = trial;
  for (const each of pages) if (chance(60)) each.edit();
  await pass(random(40));
  const endMs = clock.nowMs() + 100_000;
  for (const each of [bystander, ...pages]) each.tunnel(100_000);
  // Ordinary events between the edits, like those of a cursor, time out and leave gaps in the numbers.
  const [length, between] =
    ([[300, 0], [10, 0], [10, 40], [10, 40]] as const)[random(4)]!;
  const ids = Array.from({ length }, () => {
    const id = page.edit();
    for (let n = 0; n < between; n++) mayFail(page.actor.send(tick));
    return id;
  });
  await pass(3_000);
  for (let n = 0; n < 330 && cluster.kind === "durable"; n++) {
    await trial.sim.settle(mayFail(cluster.room.ask(tick, { id: `${n}` })));
  }
  await pass(Math.max(0, endMs - clock.nowMs()));
  // The network fails once more, as soon as the first edit has arrived.
  for (
    let n = 0;
    n < 1_500 && !ids.some((id) => cluster.judgedAtMs.has(id));
    n++
  ) await pass(10);
  page.tunnel(500);
}

async function comeToRest(world: World): Promise<void> {
  const { trial, cluster, pages } = world;
  const isBusy = ({ waiting, network }: Page): boolean =>
    waiting() > 0 || network.offline.size > 0;
  trial.isCalm = true;
  for (
    let n = 0;
    n < 60 && (cluster.state.isChanging || pages.some(isBusy));
    n++
  ) await trial.pass(5_000);
  await trial.pass(35_000);
  await checkAll(world);
}

async function checkAll(
  { trial, cluster, pages, bystander }: World,
): Promise<void> {
  const snapshot = await trial.sim.settle<any>(cluster.room.snapshot()),
    { context } = snapshot;
  trial.check(
    new Set(context.done).size === context.done.length,
    "4: an edit has counted twice",
  );
  trial.check(
    digestOf(bystander.actor.getSnapshot()) === digestOf(context),
    "5: the bystander lacks the latest view",
  );
  for (const page of pages) page.checkAtRest(snapshot);
  await trial.pass(0);
}

/** The page always has edits under way, while the room changes for other reasons too. Returns the bytes that it receives. */
async function play({ trial, cluster }: World, page: Page): Promise<number> {
  const { ticks } = page.latest,
    gapMs = cluster.transport === "plain" ? 80 : 40;
  page.network.bytes.clear();
  for (let n = 1; n <= 40; n++) {
    page.edit("put", n === 20);
    cluster.room.send(tick);
    await trial.pass(gapMs);
    trial.check(
      page.latest.ticks >= ticks + n - 400 / gapMs,
      "5: a page that edits doesn't see others' changes",
    );
  }
  await trial.pass(1_000);
  page.edit("ring", false);
  await trial.pass(6_000);
  return page.network.bytes.get(page.user)!;
}

/** An edit takes long to reach a busy room, which then throws before its next update. */
async function crashAfterSlowEdit(world: World, page: Page): Promise<void> {
  const { trial, cluster } = world;
  page.edit("put", false);
  await trial.pass(500);
  cluster.state.isAuthorizeSlow = true;
  const id = page.edit("put", false), { ticks } = page.latest;
  for (let n = 0; n < 200 && !cluster.judgedAtMs.has(id); n++) {
    cluster.room.send(tick);
    await trial.pass(10);
  }
  cluster.state.isAuthorizeSlow = false;
  trial.check(
    page.latest.ticks > ticks + 50,
    "5: a slow edit has kept others' changes from its page",
  );
  mayFail(cluster.room.ask({ type: "boom" }));
  await trial.pass(10_000);
  await checkAll(world);
}

/** An edit finishes the room, while others are on their way or in a tunnel. */
async function finish(world: World, closer: Page): Promise<void> {
  const { trial, pages } = world, { random, chance } = trial;
  trial.isCalm = false;
  for (let step = 0; step < 20; step++) {
    const page = pages[random(pages.length)]!;
    if (step === 10) closer.edit("close", false);
    else if (chance(15)) page.tunnel(random(30_000));
    else if (chance(20)) mayFail(page.actor.snapshot());
    else page.edit();
    await trial.pass(random(40));
  }
  await comeToRest(world);
  trial.check(closer.latest.status === "done", "The room hasn't finished");
  await trial.pass(0);
}
