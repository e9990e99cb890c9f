/**
 * `rookery durable copy`: prints its progress to standard error, and the counts to standard output.
 *
 * @module
 */
import { CopyRefused, copyStore } from "../../durable/store/copy/copy_store.ts";
import { realClock } from "../../ports/clock.ts";
import { printJson } from "../options/json.ts";
import { tableLines } from "../table.ts";
import {
  placeIn,
  printError,
  printWarning,
  storeCodes,
  type StoreOptions,
} from "./store.ts";

export interface CopyOptions extends Omit<StoreOptions, "store"> {
  readonly from: string;
  readonly to: string;
  readonly toSchema?: string;
}

/** Least time between two lines of progress, in ms. */
const PROGRESS_MS = 2_000;

export async function copy(options: CopyOptions): Promise<number> {
  const { schema, toSchema = schema, json } = options;
  const from = { ...await placeIn(options.from, "--from"), schema };
  const to = { ...await placeIn(options.to, "--to"), schema: toSchema };
  let shownAtMs = -Infinity;
  const show = (text: string, isLast = false): void => {
    if (!isLast && performance.now() < shownAtMs + PROGRESS_MS) return;
    shownAtMs = performance.now();
    console.error(text);
  };
  try {
    const rows = await copyStore(from, to, {
      wait(ms, leftMs) {
        show(`Checking for running nodes: ${Math.ceil(leftMs / 1_000)} s left`);
        return new Promise((resolve) => realClock.setTimeout(resolve, ms));
      },
      progress: (table, rows, total) =>
        show(`${table}: ${rows} of ${total} rows`, rows === total),
      warn: printWarning,
    });
    if (json) printJson({ ok: true, rows });
    else {
      console.log(
        tableLines(["table", "rows"], Object.entries(rows)).join("\n"),
      );
      console.log("The copy is complete, and both stores have these counts");
    }
    return storeCodes.ok;
  } catch (error) {
    printError((error as Error).message);
    return storeCodes[error instanceof CopyRefused ? "failed" : "unavailable"];
  }
}
