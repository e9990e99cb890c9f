/**
 * Sends events for some seconds while nodes are killed, and then prints what became of them:
 * `durable_kill_caller.ts SECONDS PAUSE_MS`.
 *
 * @module
 */
import { startNode } from "rookery";
import { type Actors, settings } from "./durable_kill_node.ts";

export interface Result {
  readonly acknowledged: number;
  /** Acknowledged events that are not in the state. */
  readonly lost: readonly number[];
  /** Number of events that were processed twice. */
  readonly repeated: number;
  readonly errors: readonly string[];
  readonly p99Ms: number;
  readonly longestMs: number;
}

const keys = 12, callers = 24, pauseMs = Number(Deno.args[1]);

/** Covers a crash of the database. */
const timeoutMs = 30_000;

if (import.meta.main) console.log(JSON.stringify(await call()));

async function call(): Promise<Result> {
  await using node = await startNode<Actors>(settings);
  const actors = Array.from(
    { length: keys },
    (_, key) => node.actor("collector", `${key}`),
  );
  await Promise.all(actors.map((actor) => actor.snapshot({ timeoutMs })));
  console.log("calling");
  const endMs = performance.now() + Number(Deno.args[0]) * 1_000;
  const acknowledged = actors.map((): number[] => []);
  const took: number[] = [];
  const errors: string[] = [];
  let last = 0;
  await Promise.all(Array.from({ length: callers }, async (_, caller) => {
    const key = caller % keys;
    // An overloaded machine needs longer for enough calls.
    while (performance.now() < endMs || took.length <= 100) {
      const id = ++last, startedMs = performance.now();
      try {
        const answer = await actors[key]!.ask(
          { type: "add", id },
          { timeoutMs },
        );
        if (answer === id) acknowledged[key]!.push(id);
        else errors.push(`${answer} instead of ${id}`);
      } catch (error) {
        errors.push(String(error));
      }
      took.push(performance.now() - startedMs);
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  }));
  const states = await Promise.all(actors.map((actor) =>
    actor.waitFor(
      ({ context: { ids, fired, handled } }) =>
        fired === ids.length && handled === ids.length,
      { timeoutMs },
    )
  ));
  const stored = states.map(({ context }) => context.ids);
  took.sort((a, b) => a - b);
  return {
    acknowledged: acknowledged.flat().length,
    lost: acknowledged.flatMap((ids, key) =>
      ids.filter((id) => !stored[key]!.includes(id))
    ),
    repeated: stored.map((ids) => ids.length - new Set(ids).size)
      .reduce((sum, count) => sum + count),
    errors,
    p99Ms: Math.round(took[Math.floor(took.length * 0.99)]!),
    longestMs: Math.round(took.at(-1)!),
  };
}
