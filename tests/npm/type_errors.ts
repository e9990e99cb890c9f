/**
 * The wording of type errors under TypeScript 7, which `rookery new` installs. tests/check_types.ts pins that of Deno.
 *
 * @module
 */
import assert from "node:assert/strict";
import { stripVTControlCharacters } from "node:util";
import {
  mistakenProgram,
  mistakes,
  wordingOfTypeScript7,
} from "../api/mistakes.ts";
import { assertRefusals, registeredProgram } from "../api/registered.ts";

/** Compiles the mistakes in a project that has the package and TypeScript, and checks the error of each line. */
export async function testTypeErrors(project: string): Promise<void> {
  const cwd = await Deno.makeTempDir({ dir: project });
  const tsc = async (...args: string[]): Promise<string> => {
    const { stdout } = await new Deno.Command(
      `${project}/node_modules/.bin/tsc`,
      { args, cwd },
    ).output();
    return stripVTControlCharacters(new TextDecoder().decode(stdout));
  };
  assert.match(await tsc("--version"), /^Version 7\./);

  const [actors] = /file:[^"]+/.exec(mistakenProgram)!;
  const program = mistakenProgram.replace(actors, "./actors.mts");
  await Deno.copyFile(new URL(actors), `${cwd}/actors.mts`);
  await Deno.writeTextFile(`${cwd}/mistakes.mts`, program);
  const printed = await tsc(
    "--pretty",
    "--noEmit",
    "--allowImportingTsExtensions",
    "mistakes.mts",
  );

  const lines = program.split("\n");
  const errors = new Map(
    printed.split(/^mistakes\.mts:/m).slice(1).map((
      error,
    ) => [lines[parseInt(error) - 1], error]),
  );
  assert.deepEqual([...errors.keys()], Object.keys(mistakes), printed);
  for (
    const [line, wanted] of Object.entries({
      ...mistakes,
      ...wordingOfTypeScript7,
    })
  ) {
    const error = errors.get(line)!;
    if (wanted instanceof RegExp) assert.match(error, wanted);
    else assert.equal(/ TS\d+: (.*)/.exec(error)![1], wanted);
  }

  await Deno.writeTextFile(`${cwd}/registered.mts`, registeredProgram);
  assertRefusals(await tsc("--noEmit", "registered.mts"));
}
