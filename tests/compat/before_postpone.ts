/**
 * The last release without `postpone`, for the simulated clusters of tests/postpone.
 *
 * @module
 */
import { pathToFileURL } from "node:url";
import type { Release } from "../postpone/cluster.ts";
import { releaseFolder } from "./checkout.ts";

/** Version 0.12.0. */
export const beforePostpone = "40aa9fc1";

export async function loadBeforePostpone(): Promise<Release> {
  const url = pathToFileURL(releaseFolder(beforePostpone)).href;
  return {
    ...await import(`${url}/src/durable/store/simulated_time.ts`),
    ...await import(`${url}/src/durable/mod.ts`),
    ...await import(`${url}/mod.ts`),
  };
}
