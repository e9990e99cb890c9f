/**
 * What the README's first command has to fetch.
 *
 * @module
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, readdirSync, statSync } from "node:fs";

const cwd = new URL("../../", import.meta.url);

const bytesMax = 20_000_000;

function deno(args: string[], env = {}): string {
  return execFileSync(Deno.execPath(), args, {
    cwd,
    env: { ...Deno.env.toObject(), ...env },
    encoding: "utf8",
    maxBuffer: 2 ** 26,
  });
}

Deno.test("a node starts with only the packages that it imports, which have less than 20 MB", async () => {
  const { modules, npmPackages } = JSON.parse(
    deno(["info", "--json", "main.ts"]),
  );
  const ids = new Set<string>(
    modules.flatMap(({ npmPackage }: { npmPackage?: string }) =>
      npmPackage ?? []
    ),
  );
  for (const id of ids) {
    for (const other of npmPackages[id].dependencies) ids.add(other);
  }
  const { npmCache } = JSON.parse(deno(["info", "--json"]));
  const DENO_DIR = await Deno.makeTempDir();
  try {
    for (const registry of readdirSync(npmCache)) {
      for (const id of ids) {
        const path = `${registry}/${npmPackages[id].name}/${
          npmPackages[id].version
        }`;
        if (!existsSync(`${npmCache}/${path}`)) continue;
        cpSync(`${npmCache}/${path}`, `${DENO_DIR}/npm/${path}`, {
          recursive: true,
        });
      }
    }
    const bytes = readdirSync(DENO_DIR, { recursive: true })
      .reduce((sum, path) => sum + statSync(`${DENO_DIR}/${path}`).size, 0);
    assert(bytes < bytesMax, `${bytes} bytes in ${[...ids].join(" ")}`);

    const command = [
      "run",
      "--cached-only",
      "--frozen",
      "--allow-net",
      "main.ts",
    ];
    assert.match(deno([...command, "--version"], { DENO_DIR }), /^\d+\.\d+/);
  } finally {
    await Deno.remove(DENO_DIR, { recursive: true });
  }
});
