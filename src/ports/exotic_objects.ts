/**
 * Recognizes objects that look like plain data, but whose properties are managed by other code. Only the runtime can tell.
 *
 * @module
 */

/** Loaded at the first call, since few programs need it. */
let isProxy: ((value: object) => boolean) | undefined;

/** Whether it is a proxy, or `process.env`, which looks like a record on Bun. Always false in a browser. */
export function isExotic(value: object): boolean {
  const { process } = globalThis;
  isProxy ??= process?.getBuiltinModule?.("node:util").types.isProxy;
  return isProxy !== undefined && (isProxy(value) || value === process.env);
}
