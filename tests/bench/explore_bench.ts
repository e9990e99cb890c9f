/**
 * How many of the classic bugs `explore` finds with its default options or the kinds that a bug needs, how fast it runs, and whether its memory grows.
 * `EXPLORE_PARTS=bugs,twins,memory` chooses the parts.
 *
 * @module
 */
import assert from "node:assert/strict";
import process from "node:process";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import type { Test } from "../../src/explore/run.ts";
import { bugs, faultsByBug } from "../explore/classic_bugs.ts";
import { outputOf, shop } from "../explore/shop.ts";
import { type Row, selected } from "./table.ts";

const parts: Record<string, () => Promise<Row[]>> = {
  bugs: () => searches("bugs", [1, 1001]),
  twins: () => searches("corrected twins", [1]),
  memory,
};

export async function run(): Promise<readonly Row[]> {
  const rows: Row[] = [];
  for (const part of selected("EXPLORE_PARTS", Object.keys(parts))) {
    rows.push(...await parts[part]!());
  }
  return rows;
}

async function searches(subject: string, seeds: number[]): Promise<Row[]> {
  const programs = Object.entries(bugs), before = process.cpuUsage();
  let runs = 0, alarms = 0;
  for (const [bug, program] of programs) {
    const test: Test = (start) => {
      runs++;
      return program(start, subject !== "bugs");
    };
    for (const seed of seeds) {
      await outputOf(test, { seed, faults: faultsByBug[bug] }).catch(
        ({ message }) => {
          assert.match(message, /^Failed (after|without faults)/);
          if (subject !== "bugs") console.error(message);
          alarms++;
        },
      );
    }
  }
  const { user, system } = process.cpuUsage(before);
  const name = `explore, ${subject}`, count = programs.length * seeds.length;
  return [
    { name: `${name}: searches that fail`, value: alarms, unit: `of ${count}` },
    {
      name: `${name}: speed`,
      value: runs / (user + system) * 1e6,
      unit: "runs per CPU s",
    },
  ];
}

/** Measures within one search, which still holds all that it has learned. */
async function memory(): Promise<Row[]> {
  setFlagsFromString("--expose-gc");
  const collect: () => void = runInNewContext("gc"), rows: Row[] = [];
  let runs = 0;
  await outputOf((start) => {
    if ([250, 500, 1_000].includes(++runs)) {
      collect();
      const value = process.memoryUsage().heapUsed / 1e6;
      rows.push({
        name: `explore: heap after ${runs} runs`,
        value,
        unit: "MB",
      });
    }
    return shop({ isFixed: true })(start);
  }, { runs: 1_000 });
  return rows;
}
