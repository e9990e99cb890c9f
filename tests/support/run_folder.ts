/**
 * Folders that all jobs of a run share, so that only one job has to fill them.
 *
 * @module
 */
import {
  existsSync,
  mkdtempSync,
  realpathSync,
  renameSync,
  rmSync,
} from "node:fs";
import { tmpdir } from "node:os";
import process from "node:process";

let parent = Deno.env.get("ROOKERY_RUN_FOLDER");

/** The path of the folder with this name. `fill` is called if it doesn't exist yet. Nothing else may write into it. */
export function sharedFolder(
  name: string,
  fill: (folder: string) => void,
): string {
  const folder = `${runFolder()}/${name}`;
  if (existsSync(folder)) return folder;
  const own = mkdtempSync(`${folder}-`);
  fill(own);
  try {
    renameSync(own, folder);
  } catch (error) {
    // Another job may have been faster.
    if (!existsSync(folder)) throw error;
  }
  return folder;
}

/** The runner's folder, or one for this process if it runs without the runner. */
function runFolder(): string {
  if (parent === undefined) {
    const own = parent = mkdtempSync(`${tmpdir()}/rookery-run-`);
    const remove = () => rmSync(own, { recursive: true, force: true });
    // `deno test` has only the first event, and Node only the second.
    globalThis.addEventListener?.("unload", remove);
    process.on("exit", remove);
  }
  return realpathSync(parent);
}
