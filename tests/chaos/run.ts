/**
 * Runs a bank on three real replicas under faults, and checks from outside that Rookery kept its promises. Exits with 1 on
 * a violation, and then keeps the logs. See README.md.
 *
 * @module
 */
import { availableParallelism, loadavg } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { Command, InvalidArgumentError, Option } from "commander";
import { PostgresStore, SqliteStore } from "rookery/durable";
import { PostgresServer, withPort } from "../support/postgres.ts";
import { limits } from "./bank.ts";
import {
  checkEvents,
  checkLastStates,
  checkSchedule,
  checkSubscribers,
  checkTransfers,
} from "./check_events.ts";
import {
  checkFailOvers,
  checkLeases,
  checkLimits,
  checkRepeats,
  failOversOf,
  leaseMs,
  peaksOf,
  repeatsOf,
  runsOf,
  staleStarts,
} from "./check_work.ts";
import { Cluster, slots } from "./cluster.ts";
import { newDatabase, recordLeases } from "./database.ts";
import {
  causeFaults,
  type FaultKinds,
  postgresFaults,
  processFaults,
  sabotage,
  sabotaged,
} from "./faults.ts";
import { Link } from "./link.ts";
import { Random } from "./random.ts";

interface Options {
  readonly seed: number;
  readonly seconds: number;
  readonly pace: number;
  readonly delayMs?: number;
  readonly faults?: string;
  readonly sqlite?: true;
  readonly connected?: true;
  readonly pooler?: true;
  readonly skew?: true;
  readonly overlap?: true;
  readonly sabotage?: true;
  readonly keep?: true;
}

const command = new Command("deno run -A tests/chaos/run.ts")
  .option(
    "--seed <n>",
    "fixes the faults, but not the timing",
    wholeNumber,
    1 + Date.now() % 1_000_000,
  )
  .option("--seconds <n>", "how long faults occur", wholeNumber, 70)
  .option("--faults <names>", "only these kinds, such as kill,pause")
  .option("--pace <n>", "multiplies the number of events", wholeNumber, 1)
  .option(
    "--delay-ms <n>",
    "added to each round trip to PostgreSQL",
    wholeNumber,
  )
  .addOption(
    new Option("--sqlite", "a SQLite file instead of PostgreSQL").conflicts([
      "pooler",
      "sabotage",
      "delayMs",
    ]),
  )
  .option("--connected", "connects the replicas to each other")
  .option("--pooler", "puts PgBouncer in front of PostgreSQL")
  .option(
    "--skew",
    "sets one clock 3 s ahead and one 3 s back; needs libfaketime",
  )
  .option(
    "--overlap",
    "two faults at once; leases and fail-over times aren't checked",
  )
  .addOption(
    new Option(
      "--sabotage",
      "breaks the promises instead; succeeds if the checks notice",
    ).conflicts(["faults", "skew", "overlap"]),
  )
  .option("--keep", "keeps the logs");
const options = command.parse().opts<Options>();

/** How far the clock of the replica in each slot is ahead. */
const skews = options.skew ? [0, 3_000, -3_000] : [0, 0, 0];

const folder = await Deno.makeTempDir({ prefix: "rookery-chaos-" });
console.log(`Seed ${options.seed}, logs in ${folder}`);
const broken = Map.groupBy(await run(), (text) => text.split(":")[0]!);
for (const texts of broken.values()) {
  console.log(`VIOLATION (${texts.length}) ${texts.slice(0, 2).join(" | ")}`);
}

const unnoticed = sabotaged.filter((rule) => !broken.has(rule));
if (options.sabotage) {
  console.log(`The checks missed: ${unnoticed.join(", ") || "nothing"}`);
}
const hasPassed = options.sabotage ? unnoticed.length === 0 : broken.size === 0;
if (hasPassed && !options.keep) await Deno.remove(folder, { recursive: true });
console.log(`Seed ${options.seed} ${hasPassed ? "passed" : "failed"}`);
Deno.exit(hasPassed ? 0 : 1);

/** Prints the figures of the run, and returns the violations. */
async function run(): Promise<string[]> {
  const { seed, pace, connected: isConnected = false, overlap = false } =
    options;
  await using server = options.sqlite
    ? undefined
    : await PostgresServer.start();
  await using pooler = options.pooler && await server!.pooler();
  const database = await newDatabase(folder, server);
  {
    await using store = server
      ? new PostgresStore(database.store)
      : new SqliteStore(database.store);
    await store.open();
  }
  const readLeases = await recordLeases(database);

  await using stack = new AsyncDisposableStack();
  const links = server
    ? slots.map((slot) =>
      stack.use(new Link((pooler ?? server).port, new Random(seed + slot)))
    )
    : [];
  for (const link of links) link.delayMs = options.delayMs ?? 0;
  const ports = await Promise.all(links.map((link) => link.listen()));
  await using cluster = new Cluster({
    folder,
    seed,
    pace,
    openMax: 20 * pace,
    leaseMs,
    database,
    isConnected,
    optionsOf: (slot) => ({
      store: server ? withPort(database.store, ports[slot]!) : database.store,
      skewMs: skews[slot]!,
      hasLimits: !(options.sabotage && slot === 1),
    }),
  });
  const kinds = chosen({
    ...processFaults(cluster, isConnected),
    ...server && postgresFaults(server, database, links),
  });

  await Promise.all(slots.map((slot) => cluster.start(slot)));
  await sleep(2_000);
  if (options.sabotage) await sabotage(database);
  const faults = await causeFaults(
    kinds,
    cluster,
    new Random(seed),
    Date.now() + options.seconds * 1_000,
    overlap ? 2 : 1,
  );
  await Deno.writeTextFile(`${folder}/faults.json`, JSON.stringify(faults));

  const healedAtMs = Date.now();
  const unfinished = await cluster.settle(options.sabotage && 10_000);
  const calmMs = Date.now() - healedAtMs;
  // Subscribers and the schedule get time to catch up.
  await sleep(3_000);
  const stoppedAtMs = Date.now();
  const history = await cluster.audit(), { log } = history;

  const leases = await readLeases(), runs = runsOf(history, faults, overlap);
  const stale = staleStarts(runs, cluster.replicas, leases);
  const regular = runs.filter((run) => !stale.has(run));
  // A process that is paused while it writes to SQLite blocks the others.
  const failOvers = [...failOversOf(regular)].filter(([{ kind }]) =>
    server || kind !== "pause"
  );
  const peaks = peaksOf(regular), load = loadavg()[0]!;
  console.log([
    `faults: ${tally(faults.map(({ kind }) => kind))}`,
    `calls: ${log.of("call").length}; failed: ${
      tally(log.of("failure").map(({ kind, code }) => `${kind}/${code}`))
    }`,
    `answers of the database lost: ${
      links.reduce((sum, link) => sum + link.lostAnswers, 0)
    }`,
    `runs of work: ${runs.length}; repeats: ${
      repeatsOf(regular).length
    }; stale starts: ${stale.size}`,
    `leases lost: ${log.events("lease_lost").length}`,
    `fail-overs, ms: ${
      failOvers.map(([{ kind }, ms]) => `${kind} ${ms}`).join(", ") || "none"
    }`,
    `peaks: ${Object.values(peaks).join("/")} of ${
      Object.values(limits).join("/")
    }`,
    `calm after ${calmMs} ms, at a load of ${load.toFixed(1)}`,
  ].join("\n"));

  const skewMs = Math.max(...skews) - Math.min(...skews);
  const slackMs = 500 * Math.max(1, load / availableParallelism() / 2);
  return [
    ...unfinished.map((what) => `liveness: ${what} is left`),
    ...checkEvents(history),
    ...checkTransfers(history, skewMs),
    ...checkSubscribers(history),
    ...checkLastStates(history),
    ...checkSchedule(history, stoppedAtMs, skewMs),
    ...checkRepeats(regular),
    ...checkLimits(regular),
    ...overlap ? [] : checkLeases(log, faults),
    ...overlap ? [] : checkFailOvers(log, failOvers, isConnected, slackMs),
    ...[...stale].map(({ name, effectId, replica }) =>
      `stale start: ${name} ${effectId} on ${replica}`
    ),
    ...leases.filter(({ toMs }) => toMs === Infinity).map(({ node }) =>
      `leak: a lease of ${node} is left`
    ),
  ];
}

function chosen(kinds: FaultKinds): FaultKinds {
  if (options.sabotage) return { none: (_, ms) => sleep(ms) };
  const known = Object.keys(kinds);
  return Object.fromEntries(
    (options.faults?.split(",") ?? known).map((name) => {
      if (known.includes(name)) return [name, kinds[name]!];
      throw new RangeError(
        `Unknown fault ${name}. Choose among ${known.join(", ")}`,
      );
    }),
  );
}

function tally(names: readonly string[]): string {
  return [...Map.groupBy(names, (name) => name)].map(([name, { length }]) =>
    `${name} ${length}`
  ).join(", ") || "none";
}

function wholeNumber(text: string): number {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("Give a whole number above 0.");
}
