/**
 * The CPU time for each event when 10 or 1,000 callers ask one busy machine at once, so that it postpones all but one. Its
 * work is an empty promise. The floor is plain XState with a queue outside the machine. Variables:
 *
 * - `POSTPONE=0` measures the same machines without `postpone`, whose callers then queue as those of the floor do.
 * - `ONLY` selects some of the kinds of actor.
 * - `ROUNDS` is the number of alternating rounds, of which the median counts. Default: 7.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { type Node, postpone, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { createActor } from "xstate";
import { needs } from "../support/needs.ts";
import {
  account,
  type Deposit,
  lateAnswer,
  measure,
  type Step,
} from "./burst/account.ts";
import { median, roundsOr, type Row, selected } from "./table.ts";

const few = 10;
const many = 1_000;

const postpones = process.env["POSTPONE"] !== "0";

/** In these rounds, V8 still compiles code. */
const warmUpRounds = 2;

/** The options of `host` for each kind of actor with a key. */
const hostOptions: Record<string, object> = {
  keyed: { store: false },
  saved: { store: { everyMs: 100 } },
  durable: {},
};

/** The CPU time for each event in one round, in µs. */
interface Sample {
  readonly fewUs: number;
  readonly manyUs: number;
}

export async function run(): Promise<readonly Row[]> {
  const rounds = roundsOr(7), durable = { store: new MemoryStore() };
  const kinds = selected("ONLY", ["named", ...Object.keys(hostOptions)]);
  await using node = await startNode({
    topologies: {},
    warnings: false,
    durable,
  });
  const systems = new Map([["plain XState", floor()]]);
  for (const kind of kinds) systems.set(kind, actorOf(node, kind));

  const samples = new Map<string, Sample[]>();
  for (let round = -warmUpRounds; round < rounds; round++) {
    for (const [name, deposit] of systems) {
      const events = name === "durable" ? 1_000 : 5_000;
      const fewUs = await measure(deposit, events, few);
      const manyUs = await measure(deposit, events, many);
      if (round < 0) continue;
      samples.set(name, [...samples.get(name) ?? [], { fewUs, manyUs }]);
    }
  }
  const floors = samples.get("plain XState")!;
  return [
    ...rowsOf("plain XState", floors),
    ...kinds.flatMap((kind) => rowsOf(kind, samples.get(kind)!, floors)),
    ...needs("escript") ? [] : rowsOf("gen_statem", genStatem(rounds)),
  ];
}

function floor(): Deposit {
  const answer = ({ context }: Step) => context.caller(context.sum);
  const actor = createActor(account(answer, {})).start();
  return queued(() =>
    new Promise((reply) => actor.send({ type: "deposit", reply }))
  );
}

/** Lets each deposit begin only when the one before it has its answer. */
function queued(deposit: Deposit): Deposit {
  let last = Promise.resolve(0);
  return () => last = last.then(deposit);
}

function actorOf(node: Node, kind: string): Deposit {
  const machine = account(lateAnswer, postpones ? { deposit: postpone } : {});
  if (kind === "named") node.spawn(kind, machine);
  else node.host(kind, machine, hostOptions[kind]);
  const actor = kind === "named" ? node.actor(kind) : node.actor(kind, "1");
  const deposit: Deposit = () =>
    actor.ask({ type: "deposit" }, { timeoutMs: 120_000 });
  return postpones ? deposit : queued(deposit);
}

function genStatem(rounds: number): readonly Sample[] {
  const program = fileURLToPath(
    new URL("burst/busy_statem.erl", import.meta.url),
  );
  return Array.from({ length: rounds }, () => {
    const args = [program, "10000", `${few}`, `${many}`];
    const output = execFileSync("escript", args, { encoding: "utf8" });
    const [fewUs, manyUs] = output.split("\n").map(Number);
    return { fewUs: fewUs!, manyUs: manyUs! };
  });
}

/** Each ratio is the median of the ratios within a round. */
function rowsOf(
  name: string,
  samples: readonly Sample[],
  floors?: readonly Sample[],
): readonly Row[] {
  const row = (
    what: string,
    unit: string,
    of: (sample: Sample, round: number) => number,
  ): Row => ({
    name: `burst, ${name}: ${what}`,
    value: median(samples.map(of)),
    unit,
  });
  const rows = [
    row("10 callers", "µs", ({ fewUs }) => fewUs),
    row("1,000 callers", "µs", ({ manyUs }) => manyUs),
    row("1,000 against 10", "", ({ fewUs, manyUs }) => manyUs / fewUs),
  ];
  if (!floors) return rows;
  return [
    ...rows,
    row("10 against XState", "", ({ fewUs }, at) => fewUs / floors[at]!.fewUs),
    row(
      "1,000 against XState",
      "",
      ({ manyUs }, at) => manyUs / floors[at]!.manyUs,
    ),
  ];
}
