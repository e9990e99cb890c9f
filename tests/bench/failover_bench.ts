/**
 * How long callers of durable actors wait while nodes fail. Needs `ip` and root.
 *
 * @module
 */
import { Actors, killNodes } from "../hostile/durable_kill.ts";
import { needs } from "../support/needs.ts";
import { loneHost, segment } from "../support/netns.ts";
import type { Row } from "./table.ts";

export async function run(): Promise<readonly Row[]> {
  return needs("ip") ? [] : [await killed(), await vanished()];
}

async function killed(): Promise<Row> {
  await using host = await loneHost();
  await using actors = new Actors();
  const { p99Ms: value } = await killNodes(actors, host);
  return { name: "request while nodes are killed, p99", value, unit: "ms" };
}

async function vanished(): Promise<Row> {
  await using lan = await segment(4);
  await using actors = new Actors();
  await Promise.all(lan.hosts.slice(1).map((host) => actors.host(host)));
  const vanish = (): Promise<void> => lan.host(1).interfaceDown();
  const { longestMs: value } = await actors.check(lan.host(0), 10, vanish);
  return { name: "longest request when a host vanishes", value, unit: "ms" };
}
