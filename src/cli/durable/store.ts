/**
 * Opens the store that `--store` names. Only `migrate` and `copy` create or migrate tables.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { MemoryStore } from "../../durable/store/memory/memory_store.ts";
import {
  type Place,
  placeOf,
  storeAt,
} from "../../durable/store/open_store.ts";
import type { DurableStore } from "../../ports/store.ts";
import { isPermitted } from "../../ports/permissions.ts";
import { withoutPassword } from "../../protocol/general/password.ts";
import { printable } from "../../protocol/general/reason.ts";
import { printJson } from "../options/json.ts";
import { readText, UsageError } from "../options/secret.ts";
import { shellWord } from "../shell_word.ts";

export interface StoreOptions {
  readonly store: string;
  readonly schema?: string;
  readonly json?: boolean;
}

export const storeCodes = { ok: 0, failed: 1, unavailable: 3 } as const;

type Store = ReturnType<typeof storeAt>;

/** Runs a command, and returns its exit code, which is 0 by default. It refuses tables that aren't migrated, unless the command `readsEarlier` ones. */
export function useStore(
  options: StoreOptions,
  run: (store: DurableStore) => Promise<number | void>,
  readsEarlier: boolean = false,
): Promise<number> {
  return withStore(options, async (store) => {
    const tables = await store.openExisting();
    store.openWarnings.forEach(printWarning);
    if (tables === "earlier" && !readsEarlier) {
      throw new Error(
        'The tables are from an earlier version of Rookery. Use the command of that version, or stop its nodes and run "rookery durable migrate"',
      );
    }
    if (tables !== "none") return await run(store);
    // A check before the first deployment must pass.
    printWarning("This store has no tables of durable actors yet");
    return await run(new MemoryStore());
  });
}

/** `rookery durable migrate`. */
export function migrate(options: StoreOptions): Promise<number> {
  return withStore(options, async (store) => {
    await store.open();
    store.openWarnings.forEach(printWarning);
    if (options.json) printJson({ ok: true });
    else console.log("The tables are up to date");
  });
}

export function printError(text: string): void {
  console.error(`error: ${printable(text)}`);
}

export function printWarning(text: string): void {
  console.error(`warning: ${printable(text)}`);
}

async function withStore(
  options: StoreOptions,
  run: (store: Store) => Promise<number | void>,
): Promise<number> {
  try {
    await using store = await storeIn(options);
    return await run(store) ?? storeCodes.ok;
  } catch (error) {
    if (error instanceof UsageError) throw error;
    printError((error as Error).message);
    return storeCodes.unavailable;
  }
}

async function storeIn({ store, schema }: StoreOptions): Promise<Store> {
  const place = await placeIn(store, "--store");
  return withUsageErrors(() => storeAt(place, { schema }));
}

/** Reads an option that names a store. Only the file of `--to` may be new. */
export async function placeIn(
  given: string,
  option: "--store" | "--from" | "--to",
): Promise<Place> {
  const text = (await readText(given, "the secret")).replace(/\r?\n$/, "");
  if (text === "") throw new UsageError(`${option} is empty`);
  const place = withUsageErrors(() => placeOf(text));
  refuseMissing(place, option === "--to");
  return place;
}

function withUsageErrors<Result>(work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    throw error instanceof TypeError ? new UsageError(error.message) : error;
  }
}

/** @throws {UsageError} If a permission or the file is missing. */
function refuseMissing(place: Place, mayBeNew: boolean): void {
  if ("url" in place) {
    const { address: host, isAmbiguous } = place.url;
    if (host === undefined || isPermitted({ name: "net", host })) return;
    const shown = isAmbiguous ? "HOST:PORT" : host;
    throw new UsageError(
      `Cannot connect to ${shown}: run with --allow-net=${shown}`,
    );
  }
  const path = place.file, shown = withoutPassword(path);
  if (!isPermitted({ name: "read" }) || !isPermitted({ name: "write", path })) {
    throw new UsageError(
      `Cannot open ${shown}: run with --allow-read --allow-write=${
        shellWord(shown)
      }`,
    );
  }
  // Otherwise, a mistyped name would create an empty file.
  if (!mayBeNew && !existsSync(path)) {
    throw new UsageError(`There is no file ${shown}`);
  }
}
