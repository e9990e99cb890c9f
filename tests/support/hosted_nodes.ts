/**
 * Runs any number of nodes in one process in a network namespace.
 *
 * @module
 */
import type { NodeSettings } from "../../mod.ts";
import { bundled } from "./bundled.ts";
import { eventually } from "./eventually.ts";
import type { Command } from "./hosted_program.ts";
// Loads the program's dependencies with the test's, because the host has no network access.
import "./hosted_program.ts";
import type { Host, RunningProcess } from "./netns.ts";

export class HostedNodes {
  readonly process: RunningProcess;

  constructor(host: Host) {
    this.process = host.spawn([
      Deno.execPath(),
      "run",
      "--allow-net",
      bundled("tests/support/hosted_program.ts"),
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
