/**
 * Reads the tested versions of packages from deno.lock, since deno.json has ranges for those that are published.
 *
 * @module
 */
const { specifiers } = JSON.parse(
  Deno.readTextFileSync(new URL("../../deno.lock", import.meta.url)),
);

/** Turns a target of deno.json such as `npm:xstate@^5.22.1` into `npm:xstate@5.33.5`. Exact targets and paths stay. */
export function locked(target: string): string {
  // In the lock file, the versions of peer dependencies follow an underscore.
  return target.replace(/\^.*/, () => specifiers[target].split("_")[0]);
}
