/**
 * The specification of keyed actors without a store, as a seeded random trial on the simulated network.
 *
 * Callers use keys all the time, while the nodes change as the kind of world says. Then all is quiet, and the last rules are
 * checked. `world.ts` lists the rules and the worlds. `run.ts` runs many seeds, or tells the story of one.
 *
 * @module
 */
import { type Callers, handleOf, shown, START_MS } from "./callers.ts";
import { Cluster } from "./cluster.ts";
import { IDLE_MS, LATE_MS, type Progress, Referee } from "./referee.ts";
import { type Kind, World } from "./world.ts";

/** Only with `--v8-flags=--expose-gc` is it checked that idle keys leave the memory. */
const { gc } = globalThis as { gc?: () => void };

export async function trial(
  kind: Kind,
  seed: number,
  tell: (line: string) => void = () => {},
): Promise<Pick<World, "faults" | "counts">> {
  const world = new World(kind, seed, tell), referee = new Referee(world);
  const cluster = new Cluster(world, referee);
  let isDone = false;
  const story = async () => {
    await play(world, cluster);
    checkQuiet(world, cluster, referee);
    const checked = await checkKeys(world, cluster, referee);
    await checkEnd(world, cluster, referee, checked);
    await cluster.finishStops();
  };
  story().catch((error) => world.fault("settles", error?.stack ?? `${error}`))
    .finally(() => isDone = true);
  await world.sim.clock.runUntilAsync(() => isDone, 600_000);
  if (!isDone) {
    world.fault("settles", `it hangs: ${pendingOf(cluster.callers)}`);
  }
  return world;
}

async function play(world: World, cluster: Cluster): Promise<void> {
  const { kind } = world, size = kind === "busy" ? 3 : 3 + world.below(3);
  await Promise.all(
    Array.from(
      { length: size },
      (_, n) => cluster.join(n < 3 || world.chance(0.6)),
    ),
  );
  let isLoaded = true;
  const load = (async () => {
    for (let left = 5_000; isLoaded && left > 0; left--) {
      await cluster.callers.act();
      const pauseMs = world.upTo(world.isSafe ? 90 : 160);
      await world.sleep(world.now < START_MS ? 500 : pauseMs);
    }
  })();
  await world.sleep(START_MS + 1_500);
  if (kind === "loss") world.setLoss(world.pick([0.005, 0.01, 0.02]));
  if (kind === "cut") await cluster.cutOneLink();
  else await (kind === "busy" ? cluster.grow() : cluster.churn());
  world.heal();
  await world.sleep(1_500);
  isLoaded = false;
  await load;
  world.setLoss(0);
  await world.sleep(
    Math.max(4_000 + LATE_MS, world.troubleUntil + 1 - world.now),
  );
  world.say("all is quiet");
}

function checkQuiet(world: World, cluster: Cluster, referee: Referee): void {
  for (const [serial, what] of referee.owed) {
    world.fault("lost", `event ${serial} from ${what}`);
  }
  for (const { id, rings } of referee.timers.values()) {
    if (rings === 0 && world.isSafe) {
      world.fault("timer", `one of ${id} never rings`);
    }
  }
  for (const [id, { running, crashes, crashReports }] of referee.keys) {
    if (running.size > 1) {
      world.fault("agree", `${id} has ${running.size} copies`);
    }
    if (crashReports !== crashes) {
      world.fault("crash", `nobody reports that of ${id}`);
    }
  }
  if (world.now - referee.tickedAt > 1_001) {
    world.fault("singleton", "the lobby doesn't run");
  }
  for (const [{ id, address }, witnesses] of cluster.witnesses) {
    const isReported = referee.reports.some(({ node }) =>
      node === `n@${address}`
    );
    if (isReported || !witnesses.some(({ state }) => state === "up")) continue;
    world.fault("report", `nobody reports the death of ${id}`);
  }
}

/** Calls each counter, job and watched key from all nodes. Resolves to the ids of those that run then. */
async function checkKeys(
  world: World,
  { up, callers }: Cluster,
  referee: Referee,
): Promise<ReadonlySet<string>> {
  const watchers = [...callers.watchers].filter(({ on }) => on.state === "up");
  const idsOf = (type: string) =>
    [...referee.keys.keys()].filter((id) => id.startsWith(`${type}/`));
  const checked = new Set([
    ...idsOf("counter"),
    ...watchers.map(({ id }) => id),
  ]);

  const checkLives = (id: string, life: number) => {
    const { lives, usedLives, deaths, crashes } = referee.keyOf(id);
    const all = id.replace(/\/.*/, "/*");
    const own = referee.reports.filter(({ actor, reason }) =>
      actor === id || actor === all && reason !== "lost"
    );
    if (lives.length - 1 > own.length + deaths + crashes) {
      world.fault(
        "report",
        `${id} had ${lives.length} lives, and ${own.length} reports`,
      );
    }
    const hasEnded = deaths + crashes > 0 ||
      own.some(({ reason }) => reason !== "superseded");
    const winner = lives.find((each) => usedLives.has(each)) ?? lives[0];
    if (!hasEnded && life !== winner) {
      world.fault("oldest", `of the lives ${lives} of ${id}, ${life} is left`);
    }
  };

  const checkCounter = async (id: string) => {
    let last: Progress | undefined;
    for (const on of up) {
      const answer = await callers.ask(on, id);
      if (!answer) return;
      if (last && shown(answer) !== shown({ ...last, n: last.n + 1 })) {
        world.fault("agree", `callers see different states of ${id}`);
      }
      last = answer;
    }
    await world.sleep(2_000);
    for (const { on, last: seen, isListener, handle, ...watcher } of watchers) {
      if (watcher.id !== id) continue;
      for (
        const each of isListener
          ? [seen]
          : [seen, handle.getSnapshot()?.context]
      ) {
        if (shown(each) === shown(last)) continue;
        world.fault(
          "watcher",
          `${on.id} has ${shown(each)} of ${id}, not ${shown(last)}`,
        );
      }
    }
    if (id.startsWith("counter/")) checkLives(id, last!.life);
  };

  const checkJob = async (id: string) => {
    const { finished } = referee.keyOf(id);
    const snapshots = await Promise.all(
      up.map((on) => handleOf(on, id).snapshot()),
    );
    if (new Set(snapshots.map(({ context }) => shown(context))).size > 1) {
      world.fault("agree", `callers see different states of ${id}`);
    }
    checkLives(id, snapshots[0].context.life);
    if (finished === undefined || !world.isSafe) return;
    const output = await handleOf(up[0]!, id).result({ timeoutMs: 5_000 });
    if (output !== finished) {
      world.fault("final", `${id} has the output ${output}`);
    }
  };

  await Promise.all([
    ...[...checked].map(checkCounter),
    ...idsOf("job").map(checkJob),
  ]);
  return checked;
}

async function checkEnd(
  world: World,
  cluster: Cluster,
  referee: Referee,
  checked: ReadonlySet<string>,
): Promise<void> {
  for (const watcher of cluster.callers.watchers) watcher.end();
  await world.sleep(1.5 * IDLE_MS);
  for (const [id, { running: { size } }] of referee.keys) {
    const isWrong = id.startsWith("room/")
      ? size > 0
      : checked.has(id) && size !== 1;
    if (isWrong) world.fault("idle", `${id} has ${size} copies`);
  }
  if (gc && world.kind === "calm" && world.chance(0.25)) {
    gc();
    const kept = new Set(
      referee.roomActors.flatMap((each) => each.deref() ?? []),
    );
    if (kept.size > 0) {
      world.fault("idle", `${kept.size} rooms are still in memory`);
    }
  }
  world.isOver = true;
  await Promise.all(cluster.up.map((on) => cluster.stop(on)));
  await world.sleep(100);
  const pending = pendingOf(cluster.callers);
  if (pending) world.fault("settles", `${pending} is pending`);
}

function pendingOf({ pending }: Callers): string {
  return [...pending.values()].filter(({ on }) => on.state !== "dead")
    .slice(0, 3).map(({ on, what }) => `${what} of ${on.id}`).join(", ");
}
