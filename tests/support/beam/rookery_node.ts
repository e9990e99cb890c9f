/**
 * Runs Rookery nodes for the tests with BEAM nodes: `driver.ts`, a program that uses the library, on a test's host
 * with only `--allow-net`. Tests pass functions to run there:
 *
 * ```ts ignore
 * await using rookery = await RookeryNode.start(lan.host(1));
 * const names = await rookery.run(({ node }) => node.nodes().map(({ node }) => node));
 * ```
 *
 * A function is sent as source text, so it can use only its parameters.
 *
 * @module
 */

// Loads the program's dependencies with the test's, because the host has no network access.
import type { Scope } from "./driver.ts";
import "./driver.ts";
import { cookie } from "./beam.ts";
import { bundled } from "../bundled.ts";
import type { Host, RunningProcess } from "../netns.ts";
import { patienceMs, Transcript } from "../node_process.ts";
import type { NodeSettings } from "../../../mod.ts";

type Json =
  | null
  | boolean
  | number
  | string
  | readonly Json[]
  | { readonly [key: string]: Json };

export interface RookeryNodeOptions {
  /** The part of its name before the `@`; the host's address follows. */
  readonly name?: string;
  /** Distribution settings in addition to the default cookie. */
  readonly distribution?: Partial<NonNullable<NodeSettings["distribution"]>>;
  /** Default: none. */
  readonly topologies?: NodeSettings["topologies"];
  readonly overlays?: NodeSettings["overlays"];
  readonly durable?: NodeSettings["durable"];
  readonly drain_ms?: number | undefined;
  /** Runs the driver. Default: Deno with `--allow-net`. */
  readonly command?: readonly string[];
}

/** The command that runs the driver on Deno. */
export function driverCommand(permissions = "--allow-net"): readonly string[] {
  const driver = bundled("tests/support/beam/driver.ts");
  return [Deno.execPath(), "run", permissions, driver];
}

export class RookeryNode implements AsyncDisposable {
  readonly process: RunningProcess;
  readonly node: string;
  readonly #transcript: Transcript;
  #lastId = 0;

  /** Starts a node; `start` also waits for it. */
  constructor(host: Host, options: RookeryNodeOptions = {}) {
    const { name = "rookery", distribution = {}, topologies = {} } = options;
    const { overlays, command = driverCommand() } = options;
    this.node = name.includes("@") ? name : `${name}@${host.address}`;
    const settings = {
      name: this.node,
      topologies,
      distribution: { cookie, ...distribution },
      ...overlays && { overlays },
      ...options.durable && { durable: options.durable },
      drain_ms: options.drain_ms,
    };
    this.process = host.spawn([...command, JSON.stringify(settings)], {
      input: true,
    });
    this.#transcript = new Transcript(this.process);
  }

  /** Starts a node and waits until others can connect to it. */
  static async start(
    host: Host,
    options: RookeryNodeOptions = {},
  ): Promise<RookeryNode> {
    const node = new this(host, options);
    await node.ready();
    return node;
  }

  /** Waits until others can connect to it. */
  async ready(): Promise<void> {
    await this.#next(({ ready }) => ready === this.node);
  }

  /** Runs a function in the node's process and returns its result. */
  async run<Args extends Json[], Result>(
    work: (scope: Scope, ...args: Args) => Result | Promise<Result>,
    ...args: Args
  ): Promise<Result> {
    const id = ++this.#lastId;
    await this.process.writeLine(
      JSON.stringify({ id, work: `${work}`, args }),
    );
    const output = await this.#next((output) => output.id === id);
    if (output.error !== undefined) {
      throw new Error(`${this.node}: ${work}\n${output.error}`);
    }
    return output.ok as Result;
  }

  /** The first event of this type with these fields. Each event is returned once. */
  async waitFor(
    type: string,
    fields: Readonly<Record<string, unknown>> = {},
    timeoutMs = patienceMs,
  ): Promise<Output> {
    const wanted = Object.entries({ type, ...fields });
    const { event } = await this.#next(({ event }) => {
      const fields = (event ?? {}) as Output;
      return wanted.every(([field, value]) => fields[field] === value);
    }, timeoutMs);
    return event as Output;
  }

  /** The next message to this inbox that matches, as text. Each message is returned once. */
  async nextMessage(
    inbox: string,
    matching: RegExp,
    timeoutMs = patienceMs,
  ): Promise<string> {
    const output = await this.#next(
      (output) => output.inbox === inbox && matching.test(`${output.message}`),
      timeoutMs,
    );
    return `${output.message}`;
  }

  /** All events of the node so far. */
  get events(): readonly Output[] {
    return this.process.lines.map(parsed).flatMap(({ event }) =>
      event === undefined ? [] : [event as Output]
    );
  }

  /** Excludes earlier output from later waits. */
  forget(): void {
    this.#transcript.forget();
  }

  /** Kills the process, and waits until it has ended. */
  async kill(): Promise<void> {
    this.process.kill("SIGKILL");
    await this.process.status;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    await this.process[Symbol.asyncDispose]();
  }

  async #next(
    matches: (output: Output) => boolean,
    timeoutMs?: number,
  ): Promise<Output> {
    const line = await this.#transcript.line(
      (line) => matches(parsed(line)),
      timeoutMs,
    );
    return parsed(line);
  }
}

/** A node that sends plain text, as BEAM nodes do, unless its options have `tls`. */
export class PlainNode extends RookeryNode {
  constructor(host: Host, options: RookeryNodeOptions = {}) {
    const distribution = { tls: false, ...options.distribution };
    super(host, { ...options, distribution });
  }
}

type Output = Readonly<Record<string, unknown>>;

function parsed(line: string): Output {
  return JSON.parse(line);
}
