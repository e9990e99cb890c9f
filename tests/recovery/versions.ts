/**
 * Today's code and that of a release, for programs that run on both.
 *
 * @module
 */
import { pathToFileURL } from "node:url";
import { defineOverlay, startNode } from "rookery";
import { fromDurable, fromSteps, refTo } from "rookery/durable";

export const today = {
  defineOverlay,
  startNode,
  fromDurable,
  fromSteps,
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
