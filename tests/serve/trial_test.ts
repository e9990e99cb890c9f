/**
 * The rules of the way between pages and actors:
 *
 * 1. A page's events count in order and at most once, and once if the call has succeeded.
 * 2. A snapshot is what `view` gave that user. Only differences travel, and unchanged parts keep their identity.
 * 3. A quiet actor's change leaves at once, and further ones merge.
 * 4. A page with subscriptions uses the socket if it gets through.
 * 5. Both ends notice a dead connection.
 *
 * `TRIAL_SEEDS=101-200` runs this range of seeds.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { scenario } from "../support/sim_scenario.ts";
import { type Cluster, clusterOf, users } from "./trial/cluster.ts";
import { LATENCY_MS, type Network, networkOf } from "./trial/network.ts";
import { type Pages, pagesOf } from "./trial/pages.ts";
import { seedsIn, type Trial, trialOf } from "./trial/rules.ts";

interface World {
  readonly trial: Trial;
  readonly cluster: Cluster;
  readonly network: Network;
  readonly pages: Pages;
}

scenario(
  "pages keep the rules under delays, losses, cuts, moves and deaths",
  async (seed) => {
    const trial = trialOf(seed), realRandom = Math.random;
    // The client varies its pauses with it.
    Math.random = () => trial.random(2 ** 30) / 2 ** 30;
    try {
      const cluster = await clusterOf(trial),
        network = networkOf(trial, cluster.servers);
      using pages = pagesOf(trial, cluster, network);
      for (const scene of [storm, play, readSlowly, cutSilently]) {
        await scene({ trial, cluster, network, pages });
        await pages.checkAll();
      }
      await goOffline({ trial, cluster, network, pages });
    } finally {
      Math.random = realRandom;
    }
  },
  seedsIn(Deno.env.get("TRIAL_SEEDS"), 32),
);

async function storm({ trial, cluster, network, pages }: World): Promise<void> {
  const { random, chance, pass } = trial, { cuts } = network;
  // A first answer tells each page what its servers offer.
  trial.isCalm = true;
  await trial.sim.settle(
    Promise.allSettled(pages.all.map(({ room }) => room.snapshot())),
  );
  trial.isCalm = false;
  const unsubscribed = pages.any();
  for (const page of pages.all) if (page !== unsubscribed) page.watch();
  let isChanging = false;
  const change = (work: () => Promise<void>) => {
    if (isChanging) return;
    isChanging = true;
    work().catch((error) =>
      trial.check(false, `The trial has failed: ${error}`)
    ).finally(() => isChanging = false);
  };
  const oddities = [
    { type: "echo" },
    { type: "echo" },
    { type: "ignored" },
    { forbidden: true },
    { fickle: true },
  ];
  for (let step = 0; step < 130; step++) {
    const page = pages.any(), kind = random(100);
    if (kind < 80) {
      for (let burst = chance(20) ? 1 + random(8) : 1; burst > 0; burst--) {
        const options = chance(4)
          ? { timeoutMs: 1 + random(300) }
          : chance(3)
          ? { id: `own ${step} ${burst}` }
          : {};
        pages.call(page, oddities[random(16)], options, chance(30));
      }
    } else if (kind < 87) [...cuts][random(cuts.size)]?.(chance(25));
    else if (kind < 90) {
      const { unsubscribe } = page.client.actor("room", "2").subscribe({
        error() {},
      });
      trial.sleep(random(900)).then(unsubscribe);
    } else if (kind < 93) change(cluster.replaceHost);
    else if (kind < 95 && trial.hasDeaths) change(cluster.killHost);
    else if (kind === 95 && !trial.isDurable && chance(10)) {
      // More calls than a list of recent ids would hold.
      for (let n = 0; n < 1_100; n++) {
        cluster.room.ask({ type: "cancel" }, { id: `${step} ${n}` }).catch(
          () => {},
        );
      }
    } else if (kind > 97) network.stall(page.user, random(4_000));
    await pass(chance(5) ? random(3_000) : random(60));
  }
  trial.isCalm = true;
  unsubscribed.watch();
  await pass(40_000);
  for (let n = 0; n < 8 && pages.calls.some(({ isOver }) => !isOver); n++) {
    await pass(5_000);
  }
}

/** One page plays 50 events a second, of which one is refused, behind an ask that stays open. */
async function play({ trial, cluster, network, pages }: World): Promise<void> {
  const { check, pass, sim } = trial, { ran } = cluster.record;
  const player = pages.any(),
    watcher = pages.all.find(({ user }) => user === "sorted")!;
  pages.call(player, { dice: 0 });
  await pass(1_000);
  const search = trial.isDurable
    ? undefined
    : player.room.ask({ type: "search" }).catch((error: any) => error.code);
  const sentAtMs = new Map<number, number>(), first = pages.calls.length;
  network.bytes.clear();
  network.requests.clear();
  watcher.seenAtMs.length = cluster.counts.authorized = 0;
  for (let n = 0; n < 50; n++) {
    pages.call(player, { dice: 0, forbidden: n === 20 });
    sentAtMs.set(player.n, trial.clock.nowMs());
    await pass(20);
  }
  await pass(1_000);
  for (const { n, event, isOver, error } of pages.calls.slice(first)) {
    check(
      isOver && (event.forbidden ? error?.code === "forbidden" : !error),
      `A call on a calm network ended with ${error}`,
    );
    const lateMs =
      (ran.findLast((one) => one.user === player.user && one.n === n)?.atMs ??
        0) - sentAtMs.get(n)!;
    check(
      lateMs <= 7 * LATENCY_MS,
      `An event arrived ${Math.round(lateMs)} ms late on a calm network`,
    );
  }
  const updates = watcher.seenAtMs.length,
    down = network.bytes.get(watcher.user)!,
    { authorized } = cluster.counts;
  check(
    updates >= 8 && updates <= 25,
    `A second of changes made ${updates} updates`,
  );
  check(
    down < 15_000,
    `49 small changes of a state of 5 kB cost ${down} bytes`,
  );
  check(
    authorized >= 50 && authorized <= 75,
    `authorize ran ${authorized} times for 50 events`,
  );
  check(
    !player.hasSocket || !network.requests.has(player.user),
    "A page with a socket has made requests",
  );
  if (!search) return;
  await sim.settle(player.room.send({ type: "cancel" }));
  check(
    await sim.settle(search) === "cancelled",
    "An open ask didn't get its reply",
  );
  await pass(500);
  watcher.seenAtMs.length = 0;
  pages.call(player, { dice: 0 });
  await pass(500);
  check(
    watcher.seenAtMs[0]! - ran.at(-1)!.atMs <= LATENCY_MS + 10,
    "A quiet room's change didn't leave at once",
  );
}

/** A page reads nothing while another sends a burst beyond the limits. */
async function readSlowly({ trial, network, pages }: World): Promise<void> {
  const [reader, writer] = pages.all, first = pages.calls.length;
  network.stall(reader!.user, 4_000);
  for (let n = 0; n < 90; n++) pages.call(writer!);
  await trial.pass(8_000);
  const hasAll = pages.calls.slice(first).every(({ isOver, error }) =>
    isOver && !error
  );
  trial.check(hasAll, "A call of a burst has failed");
}

async function cutSilently({ trial, cluster, network }: World): Promise<void> {
  for (const cut of [...network.cuts]) cut(true);
  cluster.room.send({ type: "edit", user: "server", n: 0, dice: 0 });
  await trial.pass(17_000);
}

async function goOffline({ trial, cluster, network }: World): Promise<void> {
  if (trial.isDurable) return;
  await trial.pass(2_000 + trial.random(5_000));
  trial.check(
    cluster.record.present.length === users.length,
    `Only ${cluster.record.present} are present`,
  );
  for (const user of users) network.offline.add(user);
  for (const cut of [...network.cuts]) cut(true);
  await trial.pass(15_000);
  trial.check(
    cluster.record.present.length === 0,
    `${cluster.record.present} stay present without a connection`,
  );
  await trial.pass(0);
}
