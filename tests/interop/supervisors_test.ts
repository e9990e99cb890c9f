/**
 * Compares Rookery's supervisors with OTP's. Random trees and scripts run in one `erl` process, on `rookery/otp` and on a
 * simulated node. A run ends at the first step whose traces differ, and fails unless that difference is `tolerated`.
 *
 * In a trace, `+a` is a start, `!a` a failed start, `-a` an end, and `^s` a supervisor that gives up. `| a b` lists the running
 * workers. OTP writes `?a` instead of `!a` if the supervisor itself is still starting.
 *
 * @module
 */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { needs } from "../support/needs.ts";
import { seedsOf } from "../support/sim_scenario.ts";
import { onRookery } from "./supervisors/on_rookery.ts";
import {
  scriptOf,
  type Spec,
  type Step,
  STEP_S,
  type Target,
} from "./supervisors/script.ts";

/** The first step that differs, and the notes that both sides share before their first different ones. */
interface Difference {
  readonly step: Step;
  readonly shared: string[];
  readonly ours: string;
  readonly theirs: string;
  readonly root: Spec;
}

const flat = (
  spec: Spec,
): Spec[] => [spec, ...spec[2]?.[3].flatMap(flat) ?? []];
const failed = ({ shared }: Difference) => shared.at(-1)?.[0] === "!";

/** The differences that end a run without failing it, by the beginning of their lines in the guide. */
const tolerated: Record<string, (difference: Difference) => unknown> = {
  "`startChild` retries a failed start": (d) =>
    failed(d) && d.step[0] === "add",
  "A failed start after `restartChild`": (d) =>
    failed(d) && d.step[0] === "restart",
  "`restartChild` also takes a running or `temporary` child": (
    { step, shared },
  ) =>
    step[0] === "restart" && step[2][1] === "temporary" &&
    shared.every((note) => note[0] === "-"),
  "Later siblings start even if": (d) =>
    failed(d) && /[+!]/.test(d.ours) &&
    d.ours.slice(1) !== d.shared.at(-1)!.slice(1),
  "One of the initial `children` that crashes": ({ ours, theirs }) =>
    theirs[0] === "?" && ours === `!${theirs.slice(1)}`,
  "A `transient` supervisor that gives up": ({ root, shared }) =>
    flat(root).some(([id, kind]) =>
      kind === "transient" &&
      shared.findLast((note) => note[0] !== "-") === `^${id}`
    ),
};

/** The differences in which `trial.erl` imitates Rookery, so that the run goes on. */
const imitated = [
  "`stopChild` also removes the child",
  "A node forgets an actor that has finished",
  "A `node.supervisor` restarts with its current actors",
  "`node.supervisor(...).stop()` stops the oldest actor first",
];

interface Erlang extends AsyncDisposable {
  /** Returns the trace of each step. */
  play(target: Target, steps: Step[]): Promise<string[]>;
}

function startErlang(): Erlang {
  const main =
    `{ok, _, Code} = compile:file(trial, [binary, report_errors, {d, 'STEP_S', ${STEP_S}}]),
    code:load_binary(trial, "trial.erl", Code), trial:main()`;
  const flags = [
    "+S",
    "1",
    "+sbwt",
    "none",
    "-env",
    "ERL_CRASH_DUMP_SECONDS",
    "0",
    "-noshell",
    "-eval",
    main,
  ];
  const erl = spawn("erl", flags, {
    cwd: `${import.meta.dirname}/supervisors`,
  });
  const closed = once(erl, "close");
  const answers = createInterface(erl.stdout)[Symbol.asyncIterator]();
  return {
    async play(target, steps) {
      erl.stdin.write(
        `${JSON.stringify([target, steps]).replaceAll('"', "'")}.\n`,
      );
      const { value = "erl has ended" } = await answers.next();
      assert.ok(value.includes("|"), value);
      return value.split(",");
    },
    async [Symbol.asyncDispose]() {
      erl.stdin.end();
      await closed;
    },
  };
}

/** Describes the first difference between the two sides; undefined if there is none, or if it is tolerated. */
async function unexplained(
  erlang: Erlang,
  target: Target,
  steps: Step[],
): Promise<string | undefined> {
  const theirs = await erlang.play(target, steps);
  const ours = await onRookery(target, steps);
  const at = ours.findIndex((line, i) => line !== theirs[i]);
  if (at < 0) return undefined;
  const [a, b] = [theirs[at]!.split(" "), ours[at]!.split(" ")];
  const length = [...a, ""].findIndex((note, i) => note !== b[i]);
  const step = steps[at]!, root = steps.at(-1)![2];
  const notes = { theirs: a[length] ?? "", ours: b[length] ?? "" };
  const found = { step, root, shared: a.slice(0, length), ...notes };
  if (Object.values(tolerated).some((explains) => explains(found))) {
    return undefined;
  }
  return [
    JSON.stringify(root).replaceAll('"', ""),
    steps.slice(0, at + 1).map(([verb, , [id]]) => `${verb} ${id}`).join(", "),
    `OTP:     ${theirs[at]}`,
    `Rookery: ${ours[at]}`,
  ].join("\n");
}

for (const target of ["tree", "node"] as const) {
  const name = `the supervisors of a ${target} behave as those of OTP`;
  Deno.test(name, { ignore: needs("erl") }, async () => {
    await using erlang = startErlang();
    for (const seed of seedsOf(name, { count: 1_000 })) {
      let steps = scriptOf(seed, target);
      let report = await unexplained(erlang, target, steps);
      if (!report) continue;
      // Leaves out the steps that the difference doesn't need.
      for (let at = steps.length - 2; steps[at]![0] !== "boot"; at--) {
        const fewer = steps.toSpliced(at, 1);
        const shorter = await unexplained(erlang, target, fewer);
        if (shorter) [steps, report] = [fewer, shorter];
      }
      assert.fail(`Failed with ROOKERY_SEED=${seed}:\n${report}`);
    }
  });
}

Deno.test("each difference from OTP has its line in the guide", async () => {
  const page = new URL("../../docs/guides/supervision.md", import.meta.url);
  const text = (await Deno.readTextFile(page)).replaceAll(/\s+/g, " ");
  for (const line of [...Object.keys(tolerated), ...imitated]) {
    assert.ok(text.includes(`- ${line}`), line);
  }
});
