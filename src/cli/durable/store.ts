/**
 * Opens the store that `--store` names.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { openStore } from "../../durable/store/open_store.ts";
import type { DurableStore } from "../../ports/store.ts";
import { isPermitted } from "../../ports/permissions.ts";
import { printable } from "../../protocol/reason.ts";
import { readText, UsageError } from "../options/secret.ts";

export const storeCodes = { ok: 0, failed: 1, unavailable: 3 } as const;

/** Runs a command on the store, and returns its exit code. */
export async function useStore(
  argument: string,
  run: (store: DurableStore) => Promise<number>,
): Promise<number> {
  const source = sourceIn(await readText(argument, "the secret"));
  refuseMissing(source);
  try {
    await using store = await openStore(source);
    return await run(store);
  } catch (error) {
    if (error instanceof UsageError) throw error;
    printError((error as Error).message);
    return storeCodes.unavailable;
  }
}

/** Removes white space around a URL or a path, unless it is part of a file's name. */
function sourceIn(text: string): string {
  const path = text.replace(/\r?\n$/, "");
  if (path === "") throw new UsageError("--store is empty");
  return isPermitted({ name: "read" }) && existsSync(path) ? path : text.trim();
}

export function printError(text: string): void {
  console.error(`error: ${printable(text)}`);
}

/** @throws {UsageError} If a permission or the file is missing. */
function refuseMissing(source: string): void {
  if (/^postgres(ql)?:\/\//.test(source)) {
    const { hostname, port } = new URL(source);
    const host = `${hostname}:${port || 5432}`;
    if (isPermitted({ name: "net", host })) return;
    throw new UsageError(
      `Cannot connect to ${host}: run with --allow-net=${host}`,
    );
  }
  const path = source;
  if (!isPermitted({ name: "read" }) || !isPermitted({ name: "write", path })) {
    throw new UsageError(
      `Cannot open ${path}: run with --allow-read --allow-write=${path}`,
    );
  }
  // Otherwise, a mistyped name would create an empty file.
  if (!existsSync(path)) throw new UsageError(`There is no file ${path}`);
}
