/**
 * Durable actors on real nodes that fail: a process for each node, and one that calls the actors all the time.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
// Downloads what the programs import: where they run there is no network.
import type { Result } from "./durable_kill_caller.ts";
import "./durable_kill_node.ts";
import { bundled } from "../support/bundled.ts";
import type { Host, RunningProcess } from "../support/netns.ts";
import { isFullRun, someOf } from "../support/sim_scenario.ts";

/** How long nodes are killed, in seconds. `deno task soak` takes a minute. */
const seconds = Number(Deno.env.get("ROOKERY_KILL_SECONDS") ?? 8);

/** Between a caller's requests, in ms. It is shorter than the work, so each actor always works. */
const callPauseMs = isFullRun ? 20 : 100;

/** The gate kills the nodes of one kind of store, or cuts a host off. */
export const faults: readonly string[] = someOf("killed nodes", [
  "SQLite",
  "PostgreSQL",
  "cut",
]);

/** Time between two failures, in ms. */
const PAUSE_MS = 1_500;

/** Kills one of three nodes after the other while their actors are called. Every third time, `crashStore` runs instead. */
export async function killNodes(
  actors: Actors,
  host: Host,
  crashStore?: () => Promise<void>,
): Promise<Result> {
  const start = () => actors.host(host);
  const nodes = await Promise.all([start(), start(), start()]);
  const result = await actors.check(host, seconds, async () => {
    const endMs = performance.now() + seconds * 1_000;
    // A loaded machine has time for only one kill, and any given node may have no actors. So begin with one that runs work.
    const working = await Promise.any(nodes.map(async (node, index) => {
      await node.waitFor(/^working/);
      return index;
    }));
    nodes.unshift(...nodes.splice(working, 1));
    for (let count = 1; performance.now() < endMs; count++) {
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
      if (crashStore && count % 3 === 0) await crashStore();
      else {
        const killed = nodes.shift()!;
        killed.kill("SIGKILL");
        await killed.status;
        nodes.push(await start());
      }
    }
  });
  assert.ok(result.repeatedRuns > 0, "no work was interrupted");
  return result;
}

export class Actors implements AsyncDisposable {
  readonly #folder = Deno.makeTempDirSync();
  readonly #store: string;

  /** Keeps them in a SQLite file, unless `store` names a database. */
  constructor(store?: string) {
    this.#store = store ?? `${this.#folder}/actors.db`;
  }

  /** Starts a node that hosts them. */
  async host(host: Host): Promise<RunningProcess> {
    const permissions = ["--allow-net", "--allow-read", "--allow-write"];
    const log = `${this.#folder}/work`;
    const program = bundled("tests/hostile/durable_kill_node.ts");
    const node = host.spawn(command(program, permissions, this.#store, log));
    await node.waitFor(/^hosting/);
    return node;
  }

  /** Calls them for that long while `fail` makes nodes fail, and checks what they promise. */
  async check(
    host: Host,
    seconds: number,
    fail: () => Promise<void>,
  ): Promise<Result & { readonly repeatedRuns: number }> {
    const program = new URL("durable_kill_caller.ts", import.meta.url);
    const args = [`${seconds}`, `${callPauseMs}`];
    const caller = host.spawn(
      command(fileURLToPath(program), ["--allow-net"], ...args),
    );
    await caller.waitFor(/^calling/);
    await fail();
    assert.equal((await caller.status).code, 0);
    const result: Result = JSON.parse(caller.lines.at(-1)!);
    const { lost, repeated, errors, acknowledged } = result;
    assert.deepEqual(
      { lost, repeated, errors },
      { lost: [], repeated: 0, errors: [] },
    );
    assert.ok(acknowledged > 100, `${acknowledged} events`);
    return { ...result, repeatedRuns: await this.#checkWork() };
  }

  /** Work runs again only with the same id. Returns how often it did. */
  async #checkWork(): Promise<number> {
    const log = await Deno.readTextFile(`${this.#folder}/work`);
    const lines = log.trim().split("\n");
    const runs = new Set(lines);
    const work = [...runs].map((line) => JSON.parse(line).first);
    assert.equal(new Set(work).size, runs.size, "work got another id");
    return lines.length - runs.size;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Deno.remove(this.#folder, { recursive: true });
  }
}

function command(
  file: string,
  permissions: readonly string[],
  ...args: readonly string[]
): readonly string[] {
  return [Deno.execPath(), "run", "--no-check", ...permissions, file, ...args];
}
