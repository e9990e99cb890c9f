/**
 * Runs a node as users start it, `main.ts` with only `--allow-net`, on a test's host.
 *
 * Tests wait for the node's events. The order of the waits doesn't matter, and each event ends one wait: waiting twice
 * for the same event waits for two of them.
 *
 * ```ts ignore
 * await using node = NodeProcess.start(lan.host(0), ["--name", "a@10.77.0.1"]);
 * await node.waitFor("node_started");
 * const { address } = await node.waitFor("peer_alive", { node: "b@10.77.0.2" });
 * ```
 *
 * @module
 */
import { fileURLToPath } from "node:url";

// Loads the program's dependencies with the test's, because the host has no network access.
import "../../src/cli/program.ts";
import { bundled } from "./bundled.ts";
import type { Host, RunningProcess, SpawnOptions } from "./netns.ts";
import { patienceMs } from "./netns_process.ts";

export { patienceMs };

/** A line of `--json` output. */
export interface LoggedEvent {
  /** Time in ISO 8601. */
  readonly at: string;
  /** Event type, such as `peer_alive`. */
  readonly event: string;
  /** Fields of the event. */
  readonly [field: string]: unknown;
}

const main = fileURLToPath(new URL("../../main.ts", import.meta.url));

/** The command that runs Rookery with only network access. */
export const program: readonly string[] = [
  Deno.execPath(),
  "run",
  "--allow-net",
  main,
];

/** The same command for tests that start it often. Its hints may say `npx rookery`. */
export function bundledProgram(): readonly string[] {
  return program.with(-1, bundled("main.ts"));
}

/** The output of a program. Each line ends one wait. */
export class Transcript {
  readonly #process: RunningProcess;
  readonly #returned = new Set<number>();

  /** Reads the output of `process`, which must have no other reader. */
  constructor(process: RunningProcess) {
    this.#process = process;
  }

  /** Excludes earlier output from later waits. */
  forget(): void {
    for (const index of this.#process.lines.keys()) this.#returned.add(index);
  }

  /** The first matching line that has not ended another wait. */
  async line(
    matches: (line: string) => boolean,
    timeoutMs = patienceMs,
  ): Promise<string> {
    const giveUpAtMs = performance.now() + timeoutMs;
    while (true) {
      const { lines } = this.#process;
      const found = lines.findIndex((line, index) =>
        !this.#returned.has(index) && matches(line)
      );
      if (found >= 0) {
        this.#returned.add(found);
        return lines[found]!;
      }
      await this.#process.waitFor(matches, giveUpAtMs - performance.now());
    }
  }
}

export class NodeProcess implements AsyncDisposable {
  readonly process: RunningProcess;
  readonly #transcript: Transcript;

  /** Use `NodeProcess.start`. */
  constructor(process: RunningProcess) {
    this.process = process;
    this.#transcript = new Transcript(process);
  }

  /** Starts a node on `host`. */
  static start(
    host: Host,
    args: readonly string[] = [],
    options: SpawnOptions = {},
  ): NodeProcess {
    return new NodeProcess(
      host.spawn([...bundledProgram(), "--json", ...args], options),
    );
  }

  /** All events so far. */
  get events(): readonly LoggedEvent[] {
    return this.process.lines.map(parsed);
  }

  /** The first event of this type with these fields. Each event is returned once. */
  async waitFor(
    event: string,
    fields: Readonly<Record<string, unknown>> = {},
    timeoutMs = patienceMs,
  ): Promise<LoggedEvent> {
    const wanted = Object.entries({ event, ...fields });
    const line = await this.#transcript.line((line) => {
      const fields = parsed(line);
      return wanted.every(([field, value]) => fields[field] === value);
    }, timeoutMs);
    return parsed(line);
  }

  /** Waits for two refusals. A probe that was under way when the network went can still end the first one. */
  async waitUntilOffline(timeoutMs = patienceMs): Promise<LoggedEvent> {
    const first = await this.waitFor("socket_refused", {}, timeoutMs);
    await this.waitFor("socket_refused", {}, timeoutMs);
    return first;
  }

  /** Excludes earlier events from later waits. */
  forget(): void {
    this.#transcript.forget();
  }

  /** Interrupts it and waits for its end. */
  async interrupt(): Promise<Deno.CommandStatus> {
    this.process.kill("SIGINT");
    return await this.process.status;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.process[Symbol.asyncDispose]();
  }
}

function parsed(line: string): LoggedEvent {
  return JSON.parse(line);
}
