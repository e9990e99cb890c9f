/**
 * Runs an older Deno beside the one that runs the tests.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { symlinkSync } from "node:fs";
import { sharedFolder } from "../support/run_folder.ts";

/** A version of Deno discards what another one has compiled, so this `DENO_DIR` shares only the packages with the other tests. */
export function oldDenoCache(): string {
  return sharedFolder("old_deno", (folder) => {
    const info = execFileSync(Deno.execPath(), ["info", "--json"]);
    symlinkSync(JSON.parse(`${info}`).npmCache, `${folder}/npm`);
  });
}
