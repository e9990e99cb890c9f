/**
 * A drill under steady traffic. All nodes are scraped every 30 s. An outage follows three healthy minutes, and lasts 20.
 *
 * 1. The log, the table and the events of some node name its subject and cause.
 * 2. If it should page, a problem is critical within 15 minutes, and in four of five scrapes from then on. Otherwise none is.
 * 3. The same holds for the guide's rules `rookery-application`. They are imitated here; rules_test.ts runs the real ones.
 * 4. Eleven minutes after the repair, nothing is critical and no rule fires.
 *
 * Which scenes should page is model-labelled. `ROOKERY_SEED=1` plays all of them.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Build, type Script, Traffic } from "../traffic.ts";
import { seed, sometimes } from "./drill.ts";
import { fieldsOf } from "../scene.ts";

type Alarm = "page" | "rule";

interface Outage {
  /** Must match the `fieldsOf` one problem. */
  readonly says: RegExp;
  /** With `either`, there are too few failures to be sure. */
  readonly alarms: readonly Alarm[] | "either";
  readonly build: Build;
}

interface Scrape extends Readonly<Record<Alarm, boolean>> {
  readonly rows: readonly { readonly id: string; readonly fields: string }[];
}

/** A scene takes over two seconds, so an ordinary run plays few of them. */
const oneIn = 16;

const allAlarms = ["page", "rule"] as const;

export function outages(all: Readonly<Record<string, Outage>>): void {
  for (const [name, outage] of Object.entries(all)) {
    Deno.test(sometimes(`on call: ${name}`, oneIn), () => rehearse(outage));
  }
}

/** Each scene lasts 20 minutes, without these alarms. */
export function neverRaise(
  alarms: readonly Alarm[],
  all: Readonly<Record<string, Build>>,
): void {
  for (const [name, build] of Object.entries(all)) {
    Deno.test(
      sometimes(`no ${alarms.join(" or ")}: ${name}`, oneIn),
      async () => {
        const s = new Traffic(seed), script = await build(s) ?? {};
        const scrapes = await new Prometheus(s).watch(20, script);
        for (const alarm of alarms) checkAlarm(scrapes, alarm, false);
      },
    );
  }
}

async function rehearse({ says, alarms, build }: Outage): Promise<void> {
  const s = new Traffic(seed), script = await build(s) ?? {};
  const prometheus = new Prometheus(s), started = new Set<string>();
  await prometheus.watch(3);
  for (const { node, logged } of s.members) {
    logged.length = 0;
    node.events.listen((event) => {
      if (event.type !== "problem_started") return;
      started.add(`${node.name} ${event.problem.id}`);
    });
  }
  s.isBroken = true;
  await script.begin?.();
  const scrapes = await prometheus.watch(20, script);
  assert.match(s.members.flatMap(({ logged }) => logged).join("\n"), says);
  const reported = scrapes.flatMap(({ rows }) => rows).filter(({ id }) =>
    started.has(id)
  );
  assert.match(reported.map(({ fields }) => fields).join("\n"), says);
  for (const alarm of alarms === "either" ? [] : allAlarms) {
    checkAlarm(scrapes, alarm, alarms.includes(alarm));
  }
  s.isBroken = false;
  s.repaired.resolve();
  await script.repair?.();
  const last = (await prometheus.watch(11)).slice(-1);
  for (const alarm of allAlarms) checkAlarm(last, alarm, false);
}

function checkAlarm(
  scrapes: readonly Scrape[],
  alarm: Alarm,
  isWanted: boolean,
): void {
  const first = scrapes.findIndex((it) => it[alarm]);
  const count = scrapes.filter((it) => it[alarm]).length;
  const isSteady = first >= 0 && first < 30 &&
    count >= 0.8 * (scrapes.length - first);
  const timeline = scrapes.map((it) => it[alarm] ? "!" : ".").join("");
  const rows = scrapes.at(first)!.rows.slice(0, 5).map((it) => it.fields).join(
    "\n",
  );
  assert(isWanted ? isSteady : count === 0, `${alarm}: ${timeline}\n${rows}`);
}

class Prometheus {
  readonly #scene: Traffic;
  /** For each scrape: failures less successes by operation, and all `refused` events. */
  readonly #history: ReadonlyMap<string, number>[] = [];
  /** By operation, the scrapes for which its rule has been true. */
  readonly #pending = new Map<string, number>();

  constructor(scene: Traffic) {
    this.#scene = scene;
  }

  async watch(minutes: number, { each }: Script = {}): Promise<Scrape[]> {
    const scrapes: Scrape[] = [], s = this.#scene;
    for (let n = 0; n < minutes * 2; n++) {
      await each?.(n);
      await s.sim.advanceAsync(30_000);
      const tables = Promise.all(s.members.map(async ({ node }) => {
        await node.meter.refresh();
        return node.meter.detectors.list().map((it) => ({
          id: `${node.name} ${it.serial}`,
          severity: it.severity,
          fields: fieldsOf(it),
        }));
      }));
      const problems = (await s.sim.settle(tables)).flat();
      scrapes.push({
        page: problems.some(({ severity }) => severity === "critical"),
        rule: this.#fires(this.#counters()),
        rows: problems,
      });
    }
    return scrapes;
  }

  #counters(): ReadonlyMap<string, number> {
    const sums = new Map<string, number>();
    const add = (key: string, value: number): void =>
      void sums.set(key, (sums.get(key) ?? 0) + value);
    for (const { node } of this.#scene.members) {
      for (const { name, samples } of node.meter.families()) {
        for (const { labels: [type, operation, outcome], value } of samples) {
          if (name === "rookery_events_refused_total") add("refused", value);
          if (name !== "rookery_operations_total") continue;
          add(
            `${node.name} ${type} ${operation}`,
            outcome === "ok" ? -value : value,
          );
        }
      }
    }
    return sums;
  }

  #fires(now: ReadonlyMap<string, number>): boolean {
    const firing = [...now].filter(([key, value]) => {
      const increase = (minutes: number): number =>
        value - (this.#history.at(-2 * minutes)?.get(key) ?? 0);
      if (key === "refused") return increase(10) > 0;
      const scrapes = increase(5) > 2 ? (this.#pending.get(key) ?? 0) + 1 : 0;
      this.#pending.set(key, scrapes);
      return scrapes > 10;
    });
    this.#history.push(now);
    return firing.length > 0;
  }
}
