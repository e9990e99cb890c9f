/**
 * What the parts of a scene share: its time, its chance, and the rules that were broken.
 *
 * @module
 */
import { simulation } from "rookery/sim";
import { randomOf } from "../trial/values.ts";

const TRANSPORTS = ["socket", "requests", "batches"] as const;

export type Trial = ReturnType<typeof trialOf>;

export function trialOf(seed: number, scene: number) {
  /** The first breach of each rule. A check doesn't throw, since Rookery would catch that in a view or an observer. */
  const broken = new Map<number, string>();
  const random = randomOf(seed * 100 + scene),
    between = (low: number, high: number) => low + random(high - low + 1);
  // The client's jitter has its own numbers, so that a seed plays the same story with any implementation.
  const jitter = randomOf(-seed),
    pick = <T>(...all: T[]) => all[random(all.length)]!;
  const sim = simulation({ seed }),
    { clock } = sim.host("10.0.0.250"),
    transport = TRANSPORTS[seed % 3]!;
  const now = () => clock.nowMs(),
    sleep = (ms: number) => new Promise<void>((go) => clock.setTimeout(go, ms));
  const pass = (ms: number) => sim.advanceAsync(ms);
  const check = (holds: unknown, rule: number, text: string) =>
    void (holds || broken.has(rule) || broken.set(rule, text));
  function atMost(rule: number, what: string, value: number, bound: number) {
    const text = `${what}: ${Math.round(value)}, allowed ${Math.round(bound)}`;
    if (Deno.env.get("TRIAL_TRACE")) {
      console.log(`  ${seed} ${transport} ${text}`);
    }
    check(value <= bound, rule, text);
  }
  /** Waits for a condition, and goes on a little past the bound. */
  async function within(
    rule: number,
    what: string,
    boundMs: number,
    holds: () => unknown,
  ) {
    const startMs = now();
    while (!holds() && now() - startMs < boundMs * 1.2) {
      await pass(Math.min(500, Math.ceil(boundMs / 20)));
    }
    atMost(
      rule,
      `ms until ${what}`,
      holds() ? now() - startMs : Infinity,
      boundMs,
    );
  }
  function every(ms: number, task: () => void) {
    const tick = () => (timer = clock.setTimeout(tick, ms), task());
    let timer = clock.setTimeout(tick, ms);
    return () => clock.clearTimeout(timer);
  }
  return {
    seed,
    sim,
    clock,
    transport,
    broken,
    random,
    jitter,
    between,
    pick,
    now,
    sleep,
    pass,
    every,
    check,
    atMost,
    within,
  };
}
