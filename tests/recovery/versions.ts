/**
 * Today's code and that of a release, for programs that run on both.
 *
 * @module
 */
import { pathToFileURL } from "node:url";
import { startNode } from "rookery";
import { fromDurable, refTo } from "rookery/durable";

export const today = {
  startNode,
  fromDurable,
  refTo,
};
export type Version = typeof today;

/** Imports what `checkOutRelease` has unpacked. */
export async function versionIn(folder: string): Promise<Version> {
  return {
    ...await import(pathToFileURL(`${folder}/mod.ts`).href),
    ...await import(pathToFileURL(`${folder}/src/durable/mod.ts`).href),
  };
}
