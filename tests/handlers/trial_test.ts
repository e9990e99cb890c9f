/**
 * A seeded trial of the rule in docs/guides/handlers.md. Random events arrive while the actor moves or its node is killed, and
 * everything that can be seen is compared with a model that takes them one after the other.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { HandlerArguments } from "rookery";
import { fromHandlers } from "rookery";
import { SeededRandom } from "rookery/sim";
import { Cluster, type Kind, kinds } from "../postpone/cluster.ts";
import { scenario, someOf } from "../support/sim_scenario.ts";
import { keptIn, shown } from "./cases.ts";

/** What the handler of one event is to do. */
type Script = {
  readonly type: "plain" | "slow";
  readonly n: number;
  readonly steps: number;
  readonly stepMs: number;
  readonly end: "return" | "refuse" | "throw";
  readonly isAsked: boolean;
};

interface Context {
  /** The events whose handlers have returned. */
  log: number[];
  /** The events that those have raised. */
  echoes: number[];
}

const EVENTS = 24;

for (const kind of someOf("handlers' trial", kinds)) {
  scenario(
    `handlers fare as in the model (${kind})`,
    (seed) => play(seed, kind),
    { count: 48 },
  );
}

async function play(seed: number, kind: Kind): Promise<void> {
  await using cluster = new Cluster(kind, { seed });
  const random = new SeededRandom(seed), isDurable = kind === "durable";
  const pick = <Item>(...all: Item[]): Item =>
    all[Math.floor(random.next() * all.length)]!;
  const scripts = Array.from({ length: EVENTS }, (_, n): Script => {
    const type = pick("plain", "slow", "slow" as const) as Script["type"];
    const steps = type === "slow" ? pick(0, 1, 2) : 0;
    const end = pick<Script["end"]>("return", "return", "refuse", "throw");
    return {
      type,
      n,
      steps,
      stepMs: pick(0, 30, 900),
      end,
      isAsked: pick(true, true, false),
    };
  });
  /** A durable actor runs these again. They return in their third run that gets so far. */
  const isRepeated = ({ end, steps }: Script) =>
    isDurable && end === "throw" && steps > 0;
  const throws = new Map<number, number>();
  /** For each step, the id of each attempt. */
  const attempts = new Map<string, string[]>();

  function begin(
    { context, enqueue }: HandlerArguments<Context>,
    { n }: Script,
  ) {
    context.log.push(n);
    enqueue.raise({ type: "echo", n });
  }
  function finish(
    { context, refuse }: HandlerArguments<Context>,
    script: Script,
  ) {
    const { n, end } = script, count = throws.get(n) ?? 0;
    if (end === "refuse") return refuse(n);
    if (end === "return" || isRepeated(script) && count >= 2) {
      return context.log;
    }
    throws.set(n, count + 1);
    throw new Error(`bug ${n}`);
  }
  const machine = fromHandlers({
    context: (): Context => ({ log: [], echoes: [] }),
    handlers: {
      plain: (
        given,
        script: Script,
      ) => (begin(given, script), finish(given, script)),
      echo: ({ context }, { n }: { n: number }) => void context.echoes.push(n),
    },
    work: {
      async slow(given, script: Script) {
        begin(given, script);
        for (let at = 0; at < script.steps; at++) {
          await given.step(`step ${at}`, ({ id }) => {
            const key = `${script.n}/${at}`;
            attempts.set(key, [...attempts.get(key) ?? [], id]);
            return cluster.sleep(script.stepMs);
          });
        }
        if (script.steps === 0) await cluster.sleep(script.stepMs);
        return finish(given, script);
      },
    },
  });

  const returns = (script: Script) =>
    script.end === "return" || isRepeated(script);
  const log = scripts.filter(returns).map(({ n }) => n);
  const expected = scripts.filter(({ isAsked }) => isAsked).map((script) => {
    const { n, end } = script;
    if (returns(script)) return log.filter((each) => each <= n);
    return end === "refuse" ? { reason: n } : `bug ${n}`;
  });

  const { host, actor } = await cluster.run(machine);
  await cluster.contextOf(actor);
  const fault = kind === "named"
    ? "none"
    : pick("none", "move", isDurable ? "kill" : "move");
  if (fault !== "none") await cluster.startHost(machine);
  const faultAt = Math.floor(random.next() * EVENTS),
    asks: Promise<unknown>[] = [];
  for (const script of scripts) {
    if (script.isAsked) {
      asks.push(shown(actor.ask(script, { timeoutMs: 110_000 })));
    } else actor.send(script);
    await cluster.advance(pick(0, 0, 5, 400));
    if (script.n === faultAt && fault === "kill") cluster.kill(host);
    else if (script.n === faultAt && fault === "move") await cluster.stop(host);
    else if (pick(true, false, false)) {
      const seen = (await cluster.contextOf(actor)).log;
      assert.deepEqual(
        seen,
        log.slice(0, seen.length),
        "a snapshot has uncommitted changes",
      );
    }
  }
  assert.deepEqual(await cluster.settle(Promise.all(asks)), expected);
  await cluster.advance(60_000);
  const context: Context = await cluster.contextOf(actor);
  assert.deepEqual(context.log, log);
  assert.deepEqual(context.echoes.toSorted((a, b) => a - b), log);

  const all = [...attempts.values()];
  assert.equal(all.length, scripts.reduce((sum, { steps }) => sum + steps, 0));
  assert.equal(
    new Set(all.flat()).size,
    all.length,
    "each step has one id of its own",
  );
  // A fault interrupts one step. Without a journal, the step before that runs again too.
  const repeatsMax = fault === "none" ? 0 : isDurable ? 1 : 2;
  assert(
    all.flat().length - all.length <= repeatsMax,
    "finished steps ran again",
  );
  const unheard = scripts.filter((each) => !each.isAsked && !returns(each));
  assert.equal(await keptIn(cluster.store), isDurable ? unheard.length : 0);
}
