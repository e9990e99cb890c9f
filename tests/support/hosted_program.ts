/**
 * The process of `hosted_nodes.ts`. It reads commands from standard input, and prints the events of its nodes.
 *
 * @module
 */
import { createInterface } from "node:readline";
import { stdin } from "node:process";
import { type Node, type NodeSettings, startNode } from "../../mod.ts";

export interface Command {
  readonly id: string;
  /** Without settings, the node stops. */
  readonly settings?: NodeSettings;
  /** How long the program computes while the node starts, in ms. */
  readonly busyMs?: number;
}

if (import.meta.main) {
  const nodes = new Map<string, Promise<Node>>();
  for await (const line of createInterface(stdin)) {
    const { id, settings, busyMs = 0 }: Command = JSON.parse(line);
    if (!settings) {
      await (await nodes.get(id))!.stop();
      continue;
    }
    nodes.set(
      id,
      startNode(
        settings,
        undefined,
        (event) => console.log(id, event.type, JSON.stringify(event)),
      ),
    );
    for (const end = Date.now() + busyMs; Date.now() < end;);
  }
}
