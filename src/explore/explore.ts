/**
 * Searches for the faults under which a test fails.
 *
 * @module
 */
import { SeededRandom } from "../sim/random.ts";
import {
  Chooser,
  type Fault,
  faultsAt,
  type Plan,
  planOfText,
  textOfPlan,
} from "./plan.ts";
import { Run, type Test } from "./run.ts";
import { storyOf } from "./story.ts";
import type { Explored, ExploreOptions, StartCluster } from "./types.ts";

/** More faults would let Rookery delay an actor's work as a crash loop. */
const faultsMax = 3;

const advice =
  "Create fakes inside the test, and keep real timers, I/O, Date.now() and random keys out of it.";

/**
 * Runs `test` on a simulated cluster: first without faults, then with each fault at each step, and with random mixes. A step is
 * an event that an actor handles, a write to the store, a call of a service, or an answer to a client.
 *
 * @throws {Error} If a run fails. The message has the fewest faults that were needed, what happened on all nodes, and the
 * option that replays it. `cause` is the test's error.
 */
export async function explore(
  test: (start: StartCluster) => Promise<unknown>,
  options: ExploreOptions = {},
): Promise<Explored> {
  const { runs = 200, seed = 1, faultMs = 20_000, limitMs = 120_000 } = options;
  const pass = async (plan: Plan): Promise<Run> => {
    const run = await new Run(plan).play(test, limitMs);
    if (run.failure) throw await explain(run, test, limitMs);
    return run;
  };
  if (options.replay !== undefined) {
    const plan = planOfText(options.replay);
    const run = await new Run(plan).play(test, limitMs);
    if (run.failure) throw errorOf(run);
    const missed = plan.faults.find((fault) => !run.faults.includes(fault));
    if (!missed) return { runs: 1, untried: 0 };
    throw new Error(
      `Cannot replay: no ${missed.kind} is possible ${missed.step}`,
    );
  }

  const calm = await pass({ seed, faults: [] });
  const difference = differenceOf(calm, await pass({ seed, faults: [] }));
  if (difference) throw new Error(difference);
  /** The run's faults, each time with one more at a later step. */
  const extend = (
    run: Run,
    steps = run.steps.slice(run.stepsPassed),
  ): Fault[][] =>
    steps.flatMap((step) => faultsAt(step, run.processes.length, faultMs))
      .filter(({ kind }) => options.faults?.includes(kind) ?? true)
      .map((fault) => [...run.faults, fault]);
  const untried = extend(calm);
  if (untried.length === 0) {
    throw new Error("The test has no step at which these faults can strike");
  }

  const chooser = new Chooser(new SeededRandom(seed));
  const known = new Set(calm.steps.map(({ label }) => label));
  /** Random runs extend earlier ones. Of those that take the same steps, one is enough. */
  const bases = new Map([["", extend(calm)]]);
  for (let count = 1; count <= runs; count++) {
    const isRandom = untried.length === 0 || count % 4 === 0;
    const faults = chooser.take(
      isRandom ? [...chooser.pick([...bases.values()])] : untried,
    );
    const ms = Math.ceil(faultMs / chooser.pick([1, 4, 20]));
    const run = await pass(
      isRandom
        ? {
          seed: seed + count,
          faults: faults.with(-1, { ...faults.at(-1)!, ms }),
        }
        : { seed, faults },
    );
    const longer = run.faults.length < faultsMax ? extend(run) : [];
    if (longer.length === 0) continue;
    const path = run.steps.map(({ name }) => name).sort().join();
    if (!bases.has(path)) bases.set(path, longer);
    if (isRandom) continue;
    // Code that only a fault reaches, such as a refund, gets each fault too.
    const news = run.steps.filter(({ label }) =>
      !known.has(label) && known.add(label)
    );
    untried.push(...extend(run, news));
  }
  return { runs, untried: untried.length };
}

/** Removes each fault that the failure doesn't need, and then makes sure that the run repeats. */
async function explain(run: Run, test: Test, limitMs: number): Promise<Error> {
  const { sim: { seed }, faults } = run;
  for (const at of faults.keys()) {
    const fewer = await new Run({ seed, faults: faults.toSpliced(at, 1) }).play(
      test,
      limitMs,
    );
    if (fewer.failure) return explain(fewer, test, limitMs);
  }
  const again = await new Run({ seed, faults }).play(test, limitMs);
  return errorOf(run, differenceOf(run, again));
}

function errorOf(
  { sim: { seed }, faults, failure, lines }: Run,
  doubt?: string,
): Error {
  const cause = failure!.error;
  const when = ["without faults", "after one fault"][faults.length] ??
    `after ${faults.length} faults`;
  const parts = [
    `Failed ${when}: ${cause instanceof Error ? cause.message.trim() : cause}`,
    storyOf(lines),
    doubt ?? (faults.length === 0 && advice),
    `Replay: explore(test, { replay: ${
      JSON.stringify(textOfPlan({ seed, faults }))
    } })`,
  ];
  return new Error(parts.filter(Boolean).join("\n\n"), { cause });
}

/** Payloads aren't compared, so a random id matters only if it changes the steps. */
function differenceOf(...runs: [Run, Run]): string | undefined {
  const [first, second] = runs.map(({ steps, failure }) => [
    ...steps.map((it) =>
      `"${it.name}" on n${it.node} at ${it.atMs.toFixed(1)} ms`
    ),
    failure ? "a failure" : "success",
  ]) as [string[], string[]];
  const at = first.findIndex((text, at) => text !== second[at]);
  if (at < 0) return undefined;
  return `The test doesn't repeat: one run had ${first[at]}, and the next ${
    second[at]
  }. ${advice}`;
}
