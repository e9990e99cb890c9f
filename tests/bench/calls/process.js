/**
 * What the programs of all systems have in common. `calls_bench.ts` bundles them, and starts each as
 * `node PROGRAM ROLE [DATABASE_URL]`, in the folder where it has installed the peers.
 *
 * @module
 */
import module from "node:module";
import process from "node:process";
import { createInterface } from "node:readline";
import { callRate } from "../../support/call_rate.mjs";
import { check, cycles } from "./work.js";

/** The role is `caller`, `callee` or `both`. */
export const [role, databaseUrl] = process.argv.slice(2);

/** Imports a peer. The project's type check must not look for those. */
export const installed = module.createRequire(`${process.cwd()}/`);

const keys = 1_000;

/** Within one process, a turn of the event loop and a look at the clock take as long as a call, so calls share them. */
const callsInARow = role === "both" ? 64 : 1;

/**
 * For each line of input, which has a `Load` of `calls_bench.ts` and a duration, calls for that long, and prints the number
 * of calls and their rate.
 *
 * @param connect Gets a load and a key, or none for a named actor. Returns a function that takes an event to its answer.
 */
export async function takeLoads(connect) {
  console.log("ready");
  const made = new Map();
  for await (const line of createInterface({ input: process.stdin })) {
    const [load, forMs] = JSON.parse(line);
    const { work, style, isKeyed, callers, isSingly = role === "both" } = load;
    const name = [work, style, isKeyed].join();
    if (!made.has(name)) made.set(name, await callerOf(load, connect));
    const call = made.get(name);
    let calls = 0;
    const count = () => (calls += callsInARow, call());
    const rate = await callRate(count, callers, forMs, isSingly);
    console.log(JSON.stringify({ calls, perSecond: rate * callsInARow }));
  }
  process.exit();
}

/** Starts the actors of a load. Returns a function that calls them in turn, and checks each answer. */
async function callerOf(load, connect) {
  const { work, isKeyed } = load, cycle = cycles[work];
  const actors = Array.from({ length: isKeyed ? keys : 1 }, (_, key) => ({
    ask: connect(load, isKeyed ? `k${key}` : undefined),
    calls: 0,
    isBusy: false,
  }));
  let at = 0;
  async function call() {
    for (let left = callsInARow; left > 0; left--) {
      // No key has two callers at once. A named actor relies on the order of calls.
      do at = (at + 1) % actors.length; while (isKeyed && actors[at].isBusy);
      const actor = actors[at], n = actor.calls++;
      actor.isBusy = true;
      check(work, n, await actor.ask(cycle[n % cycle.length]));
      actor.isBusy = false;
    }
  }
  const together = isKeyed ? 10 : 1;
  for (let n = 0; n < actors.length; n += together * callsInARow) {
    await Promise.all(Array.from({ length: together }, call));
  }
  return call;
}
