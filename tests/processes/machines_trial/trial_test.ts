/**
 * Rookery watches a machine's functions for promises, and its steps for cycles. For each kind of actor:
 *
 * 1. A correct machine behaves as under plain XState.
 * 2. A rejected promise from any of its functions is reported. An unhandled one would fail this file.
 * 3. An endless cycle fails its actor with a report, and other actors go on.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { createActor, SimulatedClock } from "xstate";
import { reasonOf } from "../../../src/protocol/general/reason.ts";
import { Replicas } from "../../durable/replicas.ts";
import { isFullRun, scenario } from "../../support/sim_scenario.ts";
import { chainOf } from "./chains.ts";
import { picker, type Program, programOf } from "./programs.ts";

const kinds: Record<string, object | undefined> = {
  spawned: undefined,
  keyed: { store: false },
  saved: { store: { everyMs: 100 } },
  durable: {},
};

/** A replay must find what a full run has found. */
const isLong = isFullRun || Deno.env.get("ROOKERY_SEED") !== undefined;

type Ask = (type: string) => Promise<any>;

async function started() {
  const all = new Replicas<any>(), node: any = await all.start();
  let count = 0;
  function run(kind: string, machine: unknown): Ask {
    const name = `${kind}${count++}`, options = kinds[kind];
    if (options) node.host(name, machine, options);
    const actor = options ? node.actor(name, "1") : node.spawn(name, machine);
    return (type) =>
      all.sim.settle(actor.ask({ type })).finally(() =>
        all.sim.advanceAsync(500)
      );
  }
  return Object.assign(all, { run });
}

function plain(machine: any): Ask {
  const clock = new SimulatedClock();
  const actor = createActor(machine, { clock }).start();
  return (type) => {
    actor.send({ type });
    const snapshot = actor.getSnapshot();
    clock.increment(500);
    return Promise.resolve(snapshot);
  };
}

/** Ends early once the function `last` has run. */
async function play(
  { machine, calls, change }: Program,
  run: (machine: unknown) => Ask,
  last = "",
): Promise<object> {
  const ask = run(machine), seen = [];
  for (const type of ["go", "go", "go", "go", "go", "end"]) {
    if (seen.length === 2) change();
    const { value, context, output } = await ask(type);
    seen.push({ value, context, output });
    if (last in calls) break;
  }
  return { seen, calls, definition: JSON.stringify(machine) };
}

scenario("a correct machine behaves as under plain XState", async (seed) => {
  const expected = await play(programOf(seed), plain);
  await using all = await started();
  for (const kind of Object.keys(kinds)) {
    const actual = await play(programOf(seed), (it) => all.run(kind, it));
    assert.deepEqual({ kind, ...actual }, { kind, ...expected });
  }
  assert.doesNotMatch(JSON.stringify(all.events), /crashed|failed/);
}, { count: isFullRun ? 48 : 32 });

scenario("a rejected promise from any function is reported", async (seed) => {
  const correct = programOf(seed), pick = picker(seed);
  await play(correct, plain);
  const called = Object.keys(correct.calls).filter((it) => it !== "getter");
  await using all = await started();
  for (
    const [role, names] of Map.groupBy(called, (it) => it.replace(/ \d+/, ""))
  ) {
    const faulty = pick(...names), kind = pick(...Object.keys(kinds));
    // A promise in place of a value may also fail the step.
    const outcome = await play(
      programOf(seed, faulty),
      (it) => all.run(kind, it),
      faulty,
    ).then(() => "answered", reasonOf);
    await all.sim.advanceAsync(1);
    if (/(guard|check)$/.test(role) && !role.startsWith("params")) {
      // A promise would always pass, so the step fails.
      const reports = JSON.stringify([outcome, all.events.splice(0)]);
      assert.match(reports, /A guard can't be async/, `${kind}: ${faulty}`);
      continue;
    }
    const start = role === "action" ? "" : `doesn't await[^"]* of [^"]*: `;
    const report = all.events.splice(0).map((it) => JSON.stringify(it)).find((
      it,
    ) => RegExp(`${start}${faulty}!`).test(it));
    assert(report, `${kind}: no report of ${faulty} (${outcome})`);
    // XState ignores this result, so the actor survives.
    if (role === "enqueueActions") {
      assert.match(
        report,
        kind === "spawned" ? /listener_failed/ : /"keepsRunning":true/,
      );
    }
  }
}, { count: 16 });

scenario("a finite chain of sendTo runs to its end", async (seed) => {
  const pick = picker(`size ${seed}`), scale = isLong ? 1_000 : 10;
  // The events of the first round, and those that follow one by one.
  const [burst, rest] = pick<[number, number]>(
    [1, 99 * scale],
    [2 * scale, 110 * scale],
    [110 * scale, 0],
  );
  let rounds = 0;
  const width = (): number => rounds++ ? Number(rounds <= rest + 1) : burst;
  await using all = await started();
  await all.run(
    pick(...Object.keys(kinds)),
    chainOf(seed, width, pick(0, 1, 2)),
  )(
    "go",
  );
  assert.equal(rounds, 1 + burst + rest);
}, { count: 4 });

/** The events that each round sends. */
const cycles: Record<string, (round: number) => number> = {
  narrow: (round) => round % 1_000 ? 1 : 2,
  wide: () => 3_000,
  growing: (round) => round,
};

for (const [shape, widthOf] of Object.entries(cycles)) {
  if (!isLong && shape !== "narrow") continue;
  scenario(`a ${shape} cycle of sendTo fails only its actor`, async (seed) => {
    const pick = picker(`${shape} ${seed}`), kind = pick(...Object.keys(kinds));
    let rounds = 0, sent = 0, roundsMax = 110_000;
    // It ends beyond the limits, so that a missing limit doesn't block the tests.
    function width(): number {
      sent += widthOf(++rounds);
      return rounds < roundsMax && sent < 1_100_000 ? widthOf(rounds) : 0;
    }
    await using all = await started();
    const other = all.run(kind, chainOf(seed, () => 0, 0));
    await other("go");
    const hops = shape === "narrow" ? pick(0, 0, 1) : 0;
    const ask = all.run(kind, chainOf(seed, width, hops));
    const advice = /cycle of sendTo.*maxIterations/;
    assert.match(await ask("go").then(() => kind, reasonOf), advice);
    // A durable actor reports the error of a call to its caller.
    if (kind !== "durable") {
      assert.match(all.reported("actor_crashed").join(), advice);
    }
    assert.equal((await other("go")).status, "active");
    // Nothing of the cycle counts against the next call.
    [rounds, sent, roundsMax] = [0, 0, 3];
    await ask("go");
    assert.equal(rounds, 1 + widthOf(1) + widthOf(2));
  }, { count: shape === "narrow" ? 8 : 3 });
}
