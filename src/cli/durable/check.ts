/**
 * `rookery durable check`: whether stored actors fit the machines of a module.
 *
 * @module
 */
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import {
  checkStored,
  storedTypes,
  type TypeReport,
  typesIn,
} from "../../durable/host/stored_check.ts";
import { printable, reasonOf } from "../../protocol/reason.ts";
import type { StoreOptions } from "../options/durable.ts";
import { printJson } from "../options/json.ts";
import { UsageError } from "../options/secret.ts";
import { storeCodes, useStore } from "./store.ts";

export async function check(
  file: string,
  { json = false, ...source }: StoreOptions,
): Promise<number> {
  const types = await typesOf(file);
  return await useStore(source, async (store) => {
    let isFitting = true;
    const stored = await storedTypes(store);
    const reports: TypeReport[] = [];
    for (const [name, type] of types) {
      const report = await checkStored(store, name, type);
      isFitting &&= report.misfits === 0;
      reports.push(report);
      if (!json) printReport(report);
    }
    const unchecked = stored.filter((type) => !types.has(type));
    if (json) printJson({ ok: isFitting, types: reports, unchecked });
    else if (unchecked.length > 0) {
      console.log(printable(`Not in ${file}: ${unchecked.join(", ")}`));
    }
    return isFitting ? storeCodes.ok : storeCodes.failed;
  });
}

async function typesOf(file: string): Promise<ReturnType<typeof typesIn>> {
  try {
    return typesIn(await import(pathToFileURL(resolve(file)).href));
  } catch (error) {
    throw new UsageError(`Cannot use ${file}: ${reasonOf(error)}`);
  }
}

function printReport({ type, actors, misfits, reasons }: TypeReport): void {
  const count = actors.toLocaleString("en");
  if (misfits === 0) return console.log(printable(`${type}: ${count} fit`));
  console.log(
    printable(`${type}: ${misfits.toLocaleString("en")} of ${count} don't fit`),
  );
  for (const { reason, actors, examples } of reasons) {
    const more = actors > examples.length ? ", …" : "";
    console.log(printable(`  ${reason}`));
    console.log(
      printable(
        `    ${actors.toLocaleString("en")}: ${examples.join(", ")}${more}`,
      ),
    );
  }
}
