/**
 * Runs any number of nodes in one process in a network namespace. Run as a program, this file is that process.
 *
 * @module
 */
import { createInterface } from "node:readline";
import { stdin } from "node:process";
import { type Node, type NodeSettings, startNode } from "../../mod.ts";
import { eventually } from "./eventually.ts";
import type { Host, RunningProcess } from "./netns.ts";

interface Command {
  readonly id: string;
  /** Without settings, the node stops. */
  readonly settings?: NodeSettings;
  /** How long the program computes while the node starts, in ms. */
  readonly busyMs?: number;
}

export class HostedNodes {
  readonly process: RunningProcess;

  constructor(host: Host) {
    this.process = host.spawn([
      Deno.execPath(),
      "run",
      "--allow-net",
      import.meta.filename!,
    ], { input: true });
  }

  send(command: Command): Promise<void> {
    return this.process.writeLine(JSON.stringify(command));
  }

  /** Resolves to the line of `node_started`. */
  async start(id: string, settings: NodeSettings, busyMs = 0): Promise<string> {
    await this.send({ id, settings, busyMs });
    return await this.process.waitFor(new RegExp(`^${id} node_started`));
  }

  /** The matching events so far, each as `id type JSON`. */
  events(pattern: RegExp): readonly string[] {
    return this.process.lines.filter((line) => pattern.test(line));
  }

  /** Waits for an event, unless it has happened. */
  until(pattern: RegExp): Promise<void> {
    return eventually(() =>
      this.events(pattern).length > 0 ? Promise.resolve() : Promise.reject(
        new Error(`No ${pattern} in:\n${this.process.lines.join("\n")}`),
      )
    );
  }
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
