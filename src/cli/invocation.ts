/**
 * How a user starts this program, for examples and hints.
 *
 * @module
 */

/** JSR and its mirrors serve a package's files below its name and version. */
export const isFromJsr: boolean = /^https?:.*\/@rookery\/rookery\/\d/
  .test(import.meta.url);

/** False on JSR, and in the npm package, whose files are JavaScript. */
export const isClone: boolean = !isFromJsr && import.meta.url.endsWith(".ts");

/** The words before a command, such as `deno run -A main.ts`. Only Deno needs `permissions`. */
export function invocation(permissions = "-A", deno = "deno"): string {
  if (isFromJsr) return `deno run ${permissions} jsr:@rookery/rookery/cli`;
  return isClone ? `${deno} run ${permissions} main.ts` : "npx rookery";
}
