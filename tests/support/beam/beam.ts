/**
 * Runs real BEAM nodes on a test's hosts: `peer.ex` with Debian's Erlang and Elixir. As usual, the VM starts an
 * EPMD, one per network namespace. Tests control the nodes with Elixir expressions.
 *
 * ```ts ignore
 * await using lan = await segment(2);
 * await using beam = await Beam.start(lan.host(0), { name: "a" });
 * assert.equal(await beam.eval("1 + 1"), "2");
 * ```
 *
 * A VM takes about a second to start, so all steps of a test use the same ones.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { Host, RunningProcess } from "../netns.ts";
import { patienceMs, Transcript } from "../node_process.ts";
import { sharedFolder } from "../run_folder.ts";

/** The default cookie of all clusters in these tests. */
export const cookie = "biscuit_of_these_tests";

export interface BeamOptions {
  /** The part of its name before the `@`; the host's address follows. */
  readonly name?: string;
  /** The part after the `@`; default the host's address. Without a dot, the node has a short name. */
  readonly host?: string;
  readonly cookie?: string;
  /** Additional options for `erl`, such as `-hidden` or `-kernel net_ticktime 8`. */
  readonly erl?: string;
  /** A script to run instead of `peer.ex`, with its arguments. */
  readonly script?: readonly string[];
}

export class Beam implements AsyncDisposable {
  /** The VM's process. */
  readonly process: RunningProcess;
  readonly node: string;
  readonly #transcript: Transcript;
  #lastId = 0;

  /** Starts a node; `start` also waits for it. */
  constructor(host: Host, options: BeamOptions = {}) {
    this.node = `${options.name ?? "beam"}@${options.host ?? host.address}`;
    const isShort = options.host !== undefined && !options.host.includes(".");
    // One scheduler without busy waiting, because several VMs share a machine.
    const flags = `+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none ${
      options.erl ?? ""
    }`;
    this.process = host.spawn([
      ...["elixir", isShort ? "--sname" : "--name", this.node],
      ...["--cookie", options.cookie ?? cookie, "--erl", flags],
      ...(options.script ?? ["-pa", compiled("peer.ex"), "-e", "Peer.main()"]),
    ], { input: true, env: { ERL_CRASH_DUMP_SECONDS: "0" } });
    this.#transcript = new Transcript(this.process);
  }

  /** Starts a node and waits until it is ready. */
  static async start(host: Host, options: BeamOptions = {}): Promise<Beam> {
    const beam = new Beam(host, options);
    await beam.ready();
    return beam;
  }

  async ready(): Promise<void> {
    // Elixir quotes only atoms with a dot.
    const atom = this.node.includes(".") ? `"${this.node}"` : this.node;
    await this.#next({ ready: `:${atom}` });
  }

  /**
   * Evaluates an Elixir expression and returns the result as `inspect` shows it.
   *
   * Each expression has a process of its own, so that a waiting one doesn't block others.
   *
   * @throws If the expression raises, exits, throws, or takes too long.
   */
  async eval(expression: string, timeoutMs = patienceMs): Promise<string> {
    const id = ++this.#lastId;
    const code = new TextEncoder().encode(expression).toBase64();
    await this.process.writeLine(`${id} ${code}`);
    const output = await this.#next({ id }, timeoutMs);
    if (output.ok === undefined) {
      throw new Error(`${this.node}: ${expression}\n${output.error}`);
    }
    return `${output.ok}`;
  }

  /** Like `eval`, with the duration that the VM measured, in ms. */
  async timed(
    expression: string,
    timeoutMs?: number,
  ): Promise<{ readonly value: string; readonly tookMs: number }> {
    const shown = await this.eval(
      `{us, value} = :timer.tc(fn -> ${expression} end); "#{us} #{Peer.show(value)}"`,
      timeoutMs,
    );
    const [us, ...result] = (JSON.parse(shown) as string).split(" ");
    return { value: result.join(" "), tookMs: Number(us) / 1_000 };
  }

  /** Evaluates the expression until it gives this result. */
  async until(
    expression: string,
    wanted: string,
    timeoutMs = patienceMs,
  ): Promise<void> {
    await this.eval(
      `wanted = ${JSON.stringify(wanted)}
      Enum.find_value(Stream.cycle([nil]), fn _ ->
        if Peer.show(${expression}) == wanted, do: true, else: Process.sleep(20) && nil
      end)`,
      timeoutMs,
    );
  }

  /** Starts an inbox: a registered process that prints its messages. */
  async inbox(name: string): Promise<void> {
    await this.eval(`Inbox.start(:${name})`);
  }

  /** Evaluates an expression in an inbox's process. */
  evalIn(inbox: string, expression: string): Promise<string> {
    return this.eval(`Inbox.run(:${inbox}, fn -> ${expression} end)`);
  }

  /** The next message to this inbox that matches. Each message is returned once. */
  async nextMessage(
    inbox: string,
    matching: RegExp,
    timeoutMs = patienceMs,
  ): Promise<string> {
    const line = await this.#transcript.line((line) => {
      const output = parsed(line);
      return output.inbox === inbox && matching.test(`${output.message}`);
    }, timeoutMs);
    return `${parsed(line).message}`;
  }

  /** All messages to this inbox so far. */
  messages(inbox: string): readonly string[] {
    return this.process.lines.map(parsed).filter((output) =>
      output.inbox === inbox
    )
      .map(({ message }) => `${message}`);
  }

  /** Excludes earlier output from later waits. */
  forget(): void {
    this.#transcript.forget();
  }

  /** Kills the VM, and waits until it has ended. */
  async kill(): Promise<void> {
    this.process.kill("SIGKILL");
    await this.process.status;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    await this.process[Symbol.asyncDispose]();
  }

  async #next(
    fields: Readonly<Record<string, unknown>>,
    timeoutMs?: number,
  ): Promise<Output> {
    const wanted = Object.entries(fields);
    const line = await this.#transcript.line((line) => {
      const output = parsed(line);
      return wanted.every(([field, value]) => output[field] === value);
    }, timeoutMs);
    return parsed(line);
  }
}

/** The folder with the compiled modules of a file beside this one. Compiling in each VM would take nearly half of its start. */
export function compiled(file: string): string {
  const source = fileURLToPath(new URL(file, import.meta.url));
  return sharedFolder(
    `beam-${file}`,
    (folder) => execFileSync("elixirc", ["-o", folder, source]),
  );
}

type Output = Readonly<Record<string, unknown>>;

/** Parses a line of output; an empty object for the VM's own messages. */
function parsed(line: string): Output {
  return line.startsWith("{") ? JSON.parse(line) : {};
}
