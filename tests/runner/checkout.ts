/**
 * Copies the project as an ordinary user may have it.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { root } from "../architecture/source.ts";

/**
 * Copies the working tree into `parent`, with the line ends that Git for Windows writes, and without history, as in a ZIP.
 * Returns the new folder, whose path has spaces and accents.
 */
export function copyProject(parent: string): string {
  const folder = `${parent}/My Projects/rookery é`;
  const repository = Deno.makeTempDirSync();
  const git = (...args: string[]) =>
    execFileSync("git", [`--git-dir=${repository}`, "--work-tree=.", ...args], {
      cwd: root,
    });
  try {
    git("init", "--quiet");
    git("add", "--all");
    git(
      "-c",
      "core.autocrlf=true",
      "checkout-index",
      "--all",
      `--prefix=${folder}/`,
    );
  } finally {
    Deno.removeSync(repository, { recursive: true });
  }
  return folder;
}
