/**
 * The code of a release, from the history of this repository.
 *
 * @module
 */
import { execFileSync, spawnSync } from "node:child_process";

const cwd = new URL("../../", import.meta.url);

/** The latest release. */
export const released = "1d90da6a";

/** Whether the release is missing, as in a shallow clone. Prints what to do then. */
export function needsRelease(): boolean {
  const args = ["cat-file", "-e", `${released}^{commit}`];
  if (spawnSync("git", args, { cwd }).status === 0) return false;
  const message =
    `Cannot compare with release ${released}: git doesn't find that commit here. ` +
    "Use a clone with its whole history: `git fetch --unshallow`, or `fetch-depth: 0` on GitHub Actions";
  console.warn(message);
  return true;
}

/** Unpacks the code of the release into a folder. */
export function checkOutRelease(folder: string): void {
  const paths = ["deno.json", "deno.lock", "mod.ts", "actors", "src"];
  Deno.mkdirSync(folder, { recursive: true });
  execFileSync("git", [
    "archive",
    `--output=${folder}/code.tar`,
    released,
    ...paths,
  ], { cwd });
  execFileSync("tar", ["-xf", "code.tar"], { cwd: folder });
}
