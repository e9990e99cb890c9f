/**
 * Writes a test that repeats a crash. While something that it needs is missing, the test fails and says what that is.
 *
 * @module
 */
import { eventText } from "../../chart/trigger.ts";
import type { CrashReport, Reproduction } from "../../watch/frame.ts";

export interface CrashTest {
  /** A complete file for `node --test` or `deno test`; missing if no test can repeat the crash. */
  readonly text?: string;
  /** Sentences that say why there is no test, or what it lacks. */
  readonly notes: readonly string[];
}

/** Gaps that a note names. */
const namedMax = 5;

export function crashTestOf(crash: CrashReport, machineId: string): CrashTest {
  const { reproduction = "This recording doesn't have the exact values." } =
    crash;
  if (typeof reproduction === "string") {
    return { notes: [`There is no test for this crash. ${reproduction}`] };
  }
  const { file, gaps, children } = reproduction;
  const more = gaps.length > namedMax ? ", …" : "";
  const notes = [
    file === undefined && exportAdvice(machineId),
    gaps.length > 0 &&
    `The test lacks ${
      gaps.slice(0, namedMax).join(", ")
    }${more}. Fill in what the machine needs.`,
    children.length > 0 &&
    `The test doesn't start the actor's children: ${children.join(", ")}.`,
  ].filter((note) => note !== false);
  return { text: textOf(crash, reproduction, machineId), notes };
}

function exportAdvice(machineId: string): string {
  return `The test needs you to export the machine \`${machineId}\` from a file that doesn't start your program, and to import that as \`file\`.`;
}

function textOf(
  { value, event, action, causes: [message = ""] }: CrashReport,
  { code, file, gaps, history }: Reproduction,
  machineId: string,
): string {
  const json = JSON.stringify;
  const remembered = Object.entries(history).map(([id, states]) =>
    `      ${json(id)}: ${
      json(states)
    }.map((id) => machine.getStateNodeById(id)),`
  );
  // XState skips an action that it doesn't know, so a machine without the result of `provide` would pass.
  const lacksAction =
    `Export the result of provide(), which has the action ${action?.name}`;
  const lines = [
    `import assert from "node:assert/strict";`,
    `import { test } from "node:test";`,
    `import { inspect } from "node:util";`,
    `import { type AnyStateMachine, createActor } from "xstate";`,
    file === undefined
      ? `\nconst file = {}; // import * as file from "./machine.ts";`
      : `// The file of the code that threw. If another one has the machine, import that.\nimport * as file from ${
        json(file)
      };`,
    ``,
    ...gaps.length > 0 ? [fillInText] : [],
    code,
    ``,
    `// Run this before you fix the bug. If it passes, the crash depends on something else, such as the time, or its step has changed \`context\` in place.`,
    `test(${
      json(`${machineId} handles ${eventText(event?.type ?? "")}`)
    }, () => {`,
    `  const [machine, other] = new Set(`,
    `    (Object.values(file) as AnyStateMachine[]).filter((one) =>`,
    `      one?.id === ${json(machineId)} && one.resolveState`,
    `    ),`,
    `  );`,
    `  assert(machine, ${json(exportAdvice(machineId))});`,
    `  assert(!other, "Several machines have this id. Import only the one that crashed.");`,
    ...action
      ? [
        `  assert(${json(action.name)} in machine.implementations.actions, ${
          json(lacksAction)
        });`,
      ]
      : [],
    `  const snapshot = machine.resolveState({`,
    `    value: ${json(value)},`,
    `    context,`,
    ...remembered.length > 0
      ? [`    historyValue: {`, ...remembered, `    },`]
      : [],
    `  });`,
    `  const actor = createActor(machine, { snapshot });`,
    `  let crash: { error: unknown } | undefined;`,
    `  actor.subscribe({ error: (error) => crash = { error } });`,
    `  const textOf = () => inspect(context, { depth: null, maxArrayLength: null });`,
    `  const before = textOf();`,
    `  actor.start();`,
    `  actor.send(event);`,
    `  actor.stop();`,
    ...gaps.length > 0
      ? [
        `  if (!String(crash?.error).includes(${
          json(message.slice(0, 60))
        })) {`,
        `    assert.deepEqual(missing, [], \`Replace fillIn() with a value for \${missing.join(", ")}\`);`,
        `  }`,
      ]
      : [],
    `  if (crash) throw crash.error;`,
    `  assert(textOf() === before, ${json(inPlaceAdvice)});`,
    `});`,
  ];
  return `${lines.join("\n")}\n`;
}

const inPlaceAdvice =
  "The step changes its context in place, so the copy may have the change of the step that crashed. Undo that in `context`, and delete this check";

const fillInText = `const missing: string[] = [];

/** Stands for a value that the inspector couldn't copy. */
function fillIn<Value>(what: string, standIn?: Value): Value {
  missing.push(what);
  return standIn!;
}
`;
