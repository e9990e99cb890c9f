/**
 * Runs the machine that a visitor writes, and draws it. Loaded when the editor is used.
 *
 * @module
 */
import type { ClusterClient } from "./cluster_client.ts";
import { compile } from "./compile.ts";
import { draw } from "./layout.ts";
import type { Picture } from "./picture.ts";

/** @throws {Error} That says what is wrong with the machine. */
export async function runOwnMachine(
  client: ClusterClient,
  source: string,
  speed: number,
): Promise<Picture> {
  const address = await compile(source);
  const chart = await client.start({ seed: 1, speed }, address);
  return await draw(chart!);
}
