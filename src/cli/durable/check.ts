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
} from "../../durable/operate/stored_check.ts";
import { printable, reasonOf } from "../../protocol/general/reason.ts";
import { printJson } from "../options/json.ts";
import { UsageError } from "../options/secret.ts";
import { storeCodes, type StoreOptions, useStore } from "./store.ts";

export async function check(
  file: string,
  { json = false, wake = false, all = false, ...source }: StoreOptions & {
    readonly wake?: boolean;
    readonly all?: boolean;
  },
): Promise<number> {
  const types = await typesOf(file);
  return await useStore(source, async (store) => {
    let isFitting = true;
    const stored = await storedTypes(store);
    const reports: TypeReport[] = [];
    for (const [name, type] of types) {
      const report = await checkStored(
        store,
        name,
        type,
        wake ? Date.now() : undefined,
      );
      isFitting &&= report.misfits === 0;
      reports.push(report);
      if (!json) printReport(report, wake);
    }
    const unchecked = stored.filter((type) => !types.has(type));
    if (all && unchecked.length > 0) isFitting = false;
    if (json) printJson({ ok: isFitting, types: reports, unchecked });
    else if (unchecked.length > 0) {
      console.log(printable(`Not in ${file}: ${unchecked.join(", ")}`));
    }
    return isFitting ? storeCodes.ok : storeCodes.failed;
  }, !wake);
}

export async function typesOf(
  file: string,
): Promise<ReturnType<typeof typesIn>> {
  try {
    return typesIn(await import(pathToFileURL(resolve(file)).href));
  } catch (error) {
    throw new UsageError(`Cannot use ${file}: ${reasonOf(error)}`);
  }
}

function printReport(
  report: TypeReport,
  isWoken: boolean,
): void {
  const { type, actors, misfits, reasons, additions, doubts } = report;
  const count = actors.toLocaleString("en");
  const summary = misfits === 0
    ? `${count} fit`
    : `${misfits.toLocaleString("en")} of ${count} don't fit`;
  console.log(printable(`${type}: ${summary}`));
  printReasons(reasons);
  const when = isWoken
    ? "these continue now"
    : "these continue when they are loaded. After you deploy, run this with --wake";
  const sections = [
    [when, additions],
    ["these fit, but may wait for ever, so check them yourself", doubts],
    [
      "these fit, but lack fields that new actors have. Add them in `migrate` or a schema",
      report.lacking ?? [],
    ],
  ] as const;
  for (const [title, found] of sections) {
    if (found.length > 0) console.log(printable(`${type}: ${title}`));
    printReasons(found);
  }
}

function printReasons(reasons: TypeReport["reasons"]): void {
  for (const { reason, actors, examples } of reasons) {
    const more = actors > examples.length ? ", …" : "";
    console.log(printable(`  ${reason}`));
    const count = actors.toLocaleString("en");
    console.log(printable(`    ${count}: ${examples.join(", ")}${more}`));
  }
}
