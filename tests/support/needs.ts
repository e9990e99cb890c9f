/**
 * Finds tests to skip because a program is not installed.
 *
 * @example
 * ```ts ignore
 * Deno.test({ name: "OTP decodes our terms", ignore: needs("erl"), fn });
 * ```
 *
 * @module
 */
import { delimiter, join } from "node:path";
import { isWindows, lacks } from "./system.ts";

/** The tests drive all other programs with POSIX shells, signals or sockets, so those count as missing on Windows. */
const portable = ["git", "openssl", "promtool"];

/**
 * Whether to skip a test: true if one of `programs` is not on PATH. `ip` and `unshare` also need the permission to
 * create namespaces, which only root has, and not in every container.
 *
 * @throws {Error} If a program is missing and the environment has `ROOKERY_REQUIRE=all`.
 */
export function needs(...programs: string[]): boolean {
  const missing = missingOf(programs);
  if (missing.length > 0 && Deno.env.get("ROOKERY_REQUIRE") === "all") {
    throw new Error(
      `Cannot run this test: ${
        missing.join(", ")
      } not on PATH or not permitted, and ROOKERY_REQUIRE=all forbids leaving it out`,
    );
  }
  for (const program of missing) {
    lacks(whereIs(program) ? "root" : program, false);
  }
  return missing.length > 0;
}

/** The programs that are not on PATH, or that this user can't use. */
export function missingOf(programs: readonly string[]): readonly string[] {
  return programs.filter((program) =>
    !whereIs(program) ||
    (["ip", "unshare"].includes(program) && !mayCreateNamespaces())
  );
}

/** Path of a program, the first one on PATH; undefined if it is not installed. */
export function whereIs(program: string): string | undefined {
  if (isWindows && !portable.includes(program)) return undefined;
  const file = isWindows ? `${program}.exe` : program;
  const folders = (Deno.env.get("PATH") ?? "").split(delimiter).filter((
    folder,
  ) => folder !== "");
  return [...folders, ...postgresFolders()].map((folder) => join(folder, file))
    .find(isExecutable);
}

function mayCreateNamespaces(): boolean {
  if (Deno.build.os !== "linux" || Deno.uid() !== 0) return false;
  const status = Deno.readTextFileSync("/proc/self/status");
  const capabilities = BigInt(`0x${/^CapEff:\s*(\w+)/m.exec(status)![1]}`);
  const needed = 1n << 12n | 1n << 21n; // CAP_NET_ADMIN and CAP_SYS_ADMIN
  return (capabilities & needed) === needed;
}

function isExecutable(path: string): boolean {
  try {
    const { isFile, mode } = Deno.statSync(path);
    return isFile && (isWindows || (mode! & 0o111) !== 0);
  } catch {
    return false;
  }
}

/** Debian doesn't put PostgreSQL's programs on PATH. */
function postgresFolders(): readonly string[] {
  const parent = "/usr/lib/postgresql";
  try {
    return [...Deno.readDirSync(parent)].map(({ name }) =>
      `${parent}/${name}/bin`
    );
  } catch {
    return [];
  }
}
