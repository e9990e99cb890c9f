/**
 * Repositories for tests that install the working tree from git.
 *
 * @module
 */
import { execFile } from "node:child_process";
import { promisify } from "node:util";

/** Creates a bare repository whose only commit has the files of `folder`. */
export async function commitAll(
  folder: string,
  repository: string,
): Promise<void> {
  const env = { ...Deno.env.toObject(), GIT_CONFIG_GLOBAL: "/dev/null" };
  const git = (...args: string[]) =>
    promisify(execFile)("git", args, { cwd: folder, env });
  await git("init", "--bare", repository);
  // Otherwise each clone would spend seconds on compression.
  for (const name of ["core.compression", "pack.window"]) {
    await git(`--git-dir=${repository}`, "config", name, "0");
  }
  const options = [
    ...[`--git-dir=${repository}`, "--work-tree=."],
    ...["-c", "user.name=test", "-c", "user.email=test@example.com"],
  ];
  await git(...options, "add", "--all");
  await git(...options, "commit", "--quiet", "--message=test");
}
