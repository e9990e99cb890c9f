/**
 * Runs `tests/support/beam/gossip_peer.ex`, which behaves like a libcluster node, on a test's host.
 *
 * @module
 */
import { compiled } from "../support/beam/beam.ts";
import type { Host, RunningProcess } from "../support/netns.ts";
import { Transcript } from "../support/node_process.ts";

/** The time at the end of each line. */
const atMsPattern = / (\d+)$/;

export class LibclusterPeer implements AsyncDisposable {
  readonly process: RunningProcess;
  readonly #transcript: Transcript;

  /** Passes `args` to the script. `start` also waits until the peer is ready. */
  constructor(host: Host, args: readonly string[]) {
    // One scheduler without busy waiting, because several VMs share a machine.
    const command = [
      "elixir",
      "--erl",
      "+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none",
      ...["-pa", compiled("gossip_peer.ex")],
      ...["-e", "GossipPeer.main(System.argv())", "--"],
    ];
    this.process = host.spawn([...command, ...args]);
    this.#transcript = new Transcript(this.process);
  }

  /** Starts a peer and waits until its socket is open. */
  static async start(
    host: Host,
    args: readonly string[],
  ): Promise<LibclusterPeer> {
    const peer = new LibclusterPeer(host, args);
    await peer.ready();
    return peer;
  }

  /** Waits until its socket is open. */
  async ready(): Promise<void> {
    await this.printed("ready");
  }

  /** Sends a heartbeat. Returns its Unix time in ms. */
  announce(): Promise<number> {
    this.process.kill("SIGUSR2");
    return this.printed("announced");
  }

  /** Waits for a heartbeat of `node`. Returns its Unix time in ms. */
  receivedFrom(node: string): Promise<number> {
    return this.printed(`received ${node}`);
  }

  /** Waits for a line that starts with `words`. Returns its Unix time in ms. */
  async printed(words: string): Promise<number> {
    const line = await this.#transcript.line((line) =>
      line.startsWith(`${words} `)
    );
    return Number(atMsPattern.exec(line)?.[1]);
  }

  /** Excludes earlier output from later waits. */
  forget(): void {
    this.#transcript.forget();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.process[Symbol.asyncDispose]();
  }
}
