/**
 * Runs a random machine in plain XState, and as a key that moves after each step. Both must do exactly the same.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { VirtualClock } from "rookery/sim";
import { createActor } from "xstate";
import { ended } from "../../../src/xstate/private_types.ts";
import { Cluster } from "./cluster.ts";
import { Dice } from "./dice.ts";
import { Outside } from "./outside.ts";
import { EVENTS, randomMachine } from "./random_machine.ts";
import { isRunning } from "../../../src/xstate/system.ts";

const STEP_MS = 5_000, DRAIN_MS = 1_000;

/** An event for the machine, or something that a piece of its work does. */
interface Step {
  readonly what: "event" | "succeed" | "fail" | "emit";
  readonly type: string;
  readonly index: number;
}

/** Returns the first fault. */
export async function compare(
  seed: number,
  isSaved: boolean,
): Promise<string | undefined> {
  const dice = new Dice(`steps ${seed}`), { below, chance, pick, some } = dice;
  const steps = some(6, 8, (): Step => ({
    what: chance(0.6) ? "event" : pick(["succeed", "fail", "emit"] as const),
    type: pick(EVENTS),
    index: below(100),
  }));
  // XState warns of events for actors that have stopped.
  const { warn } = console;
  console.warn = () => {};
  try {
    const expected = await runPlain(seed, steps);
    if (expected.length > 0) {
      return await runKey(seed, isSaved, dice, steps, expected);
    }
  } finally {
    console.warn = warn;
  }
}

function take({ what, type, index }: Step, actor: any, outside: Outside): void {
  if (what === "event") actor.send({ type });
  else outside.drive(what, index, type);
}

/** Returns what is seen after each step, for as long as the machine is active. */
async function runPlain(seed: number, steps: Step[]): Promise<string[][]> {
  const outside = new Outside(), clock = new VirtualClock();
  // XState may leave an actor behind when an ancestor ends, which a key never does. The comparison ends there.
  const actors: any[] = [];
  const actor = createActor(randomMachine(seed, outside), {
    clock,
    inspect: ({ type, actorRef }) => {
      if (type === "@xstate.actor") actors.push(actorRef);
    },
  });
  actor.subscribe({ error: () => {} });
  // XState may enter a state that it hasn't left, and then loses track of that state's delay. The comparison ends there.
  const system = actor.system as any, { schedule } = system.scheduler;
  let isConfused = false;
  system.scheduler.schedule = (...given: any[]) => {
    const [source, , , , id] = given;
    isConfused ||= id !== "twice" &&
      `${source.sessionId}.${id}` in system.getSnapshot()._scheduledEvents;
    schedule(...given);
  };
  actor.start();
  const seen: string[][] = [];
  for (const step of steps) {
    take(step, actor, outside);
    await clock.advanceAsync(STEP_MS);
    if (isConfused || actor.getSnapshot().status !== "active") break;
    if (actors.some(isLeftBehind)) break;
    seen.push(outside.seen(actor.getSnapshot()));
  }
  return seen;
}

/** Whether an actor still runs, or holds its system id, although an ancestor has ended. */
function isLeftBehind(actor: any): boolean {
  const hasEndedAncestor = ({ _parent: parent }: any): boolean =>
    !!parent &&
    (parent._processingStatus === ended || hasEndedAncestor(parent));
  return hasEndedAncestor(actor) &&
    (isRunning(actor) || actor.system.get(actor.systemId) === actor);
}

async function runKey(
  seed: number,
  isSaved: boolean,
  { below, chance }: Dice,
  steps: Step[],
  expected: string[][],
): Promise<string | undefined> {
  // Links take no time, since a key's timers stand still while it is on the wire.
  const cluster = new Cluster(seed, isSaved, 0, 0), hosts: any[] = [];
  const outside = new Outside(), machine = randomMachine(seed, outside);
  // A random machine may delay an event for itself that it doesn't know. Plain XState ignores that one too.
  cluster.mayLose = ({ reason }) => reason === "no state handles it";
  outside.restarted = (name, isSameId) => {
    const isLate = cluster.stopAgesMs.some((ms) =>
      ms >= DRAIN_MS / 2 && ms <= DRAIN_MS
    );
    cluster.expect(
      isSameId,
      "invisible",
      `${name} restarts with another effectId`,
    );
    cluster.expect(
      isLate,
      "invisible",
      `${name} restarts, though no drain is ending`,
    );
  };
  const join = async () => {
    const node = await cluster.start(hosts.map(({ name }) => name), {
      drain_ms: DRAIN_MS,
    });
    cluster.host(node, "m", machine);
    await cluster.ready(node);
    hosts.push(node);
  };
  const key = () => hosts.at(-1).actor("m", "1");
  return await cluster.play(async () => {
    await join();
    await key().snapshot();
    // The first event of a saved key waits for its row.
    if (isSaved) {
      await assert.rejects(key().ask({ type: "none" }), { code: "unhandled" });
    }
    for (const [at, lines] of expected.entries()) {
      const endMs = cluster.now + STEP_MS;
      take(steps[at]!, key(), outside);
      await cluster.sleep(1 + below(3_500));
      await join();
      const hasTime = () => cluster.now < endMs - DRAIN_MS - 100;
      while (hosts.length > (chance(0.2) ? 2 : 1) && hasTime()) {
        await cluster.stop(hosts.shift());
      }
      await cluster.sleep(endMs - cluster.now);
      // Lets the timers of the same moment fire.
      for (let turn = 0; turn < 3; turn++) await cluster.sleep(0);
      const seen = outside.seen(await key().snapshot());
      const wrong = [...lines, ""].findIndex((line, n) =>
        line !== (seen[n] ?? "")
      );
      if (wrong < 0) continue;
      cluster.say(["seen:", ...seen, "expected:", ...lines].join("\n"));
      cluster.expect(
        false,
        "invisible",
        `step ${at} has "${seen[wrong]}" where plain XState has "${
          lines[wrong]
        }"`,
      );
    }
  });
}
