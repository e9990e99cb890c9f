/**
 * Installs what Node needs to run the sources. It stays outside the checkout, where a `node_modules` would affect other tests.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { copyFileSync, symlinkSync } from "node:fs";
import { root } from "../../architecture/source.ts";
import { whereIs } from "../../support/needs.ts";
import { sharedFolder } from "../../support/run_folder.ts";

/** The path of a program that takes Deno's command line, and runs Node 26. All jobs of a run share one installation. */
export function nodeAsDeno(): string {
  return `${sharedFolder("node", install)}/deno`;
}

function install(folder: string): void {
  const node = whereIs("node26");
  if (node === undefined) {
    throw new Error(
      "Cannot run tests on Node: put Node 26 on PATH as `node26`. .ci/run installs it in ~/.cache/rookery-runtimes/bin",
    );
  }
  symlinkSync(node, `${folder}/node`);
  symlinkSync(Deno.execPath(), `${folder}/real_deno`);
  symlinkSync(import.meta.dirname!, `${folder}/on_node`);
  symlinkSync("on_node/deno", `${folder}/deno`);
  for (const file of ["deno.json", "deno.lock", "package.json"]) {
    copyFileSync(new URL(file, root), `${folder}/${file}`);
  }
  // Deno links the packages from its cache, which takes less than a second.
  const options = ["--quiet", "--frozen", "--node-modules-dir=auto"];
  execFileSync(Deno.execPath(), ["install", ...options], { cwd: folder });
}
