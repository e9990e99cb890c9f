/**
 * Runs commands against a simulated node and captures their output.
 *
 * @module
 */
import assert from "node:assert/strict";
import process from "node:process";
import { format } from "node:util";
import { run } from "../../src/cli/program.ts";
import { realClock } from "../../src/ports/clock.ts";
import type { HttpClient } from "../../src/ports/http/client.ts";
import type { Clock, LocalAccess } from "../../src/ports/world.ts";
import type { RestWorld } from "../http/rest_world.ts";

/** Logs in as the node's superuser. */
export const root: readonly string[] = ["--user", "root:root-password"];

interface Ran {
  readonly code: number;
  readonly out: readonly string[];
  readonly err: string;
}

/** Runs a command; `send` responds to its requests. */
export async function ran(
  args: readonly string[],
  send: HttpClient,
  clock: Clock = realClock,
  nodes: readonly LocalAccess[] = [],
): Promise<Ran> {
  const out: string[] = [];
  const err: string[] = [];
  const { log, error } = console;
  console.log = (...texts) => void out.push(...format(...texts).split("\n"));
  console.error = (...texts) => void err.push(format(...texts));
  const { write } = process.stdout;
  process.stdout.write = ((text: string, written?: () => void) => {
    // Node's test reporter writes here too, without a callback.
    if (!written) return write.call(process.stdout, text);
    out.push(...text.replace(/\n$/, "").split("\n"));
    written();
    return true;
  }) as typeof write;
  try {
    const code = await run(args, send, clock, () => Promise.resolve(nodes));
    return { code, out, err: err.join("\n") };
  } finally {
    process.stdout.write = write;
    Object.assign(console, { log, error });
  }
}

/** Runs `during`, which can send fake signals, and checks that no signal listener remains. */
export async function signalled<Value>(
  during: (send: (signal: "SIGINT" | "SIGTERM") => void) => Promise<Value>,
): Promise<Value> {
  const value = await during((signal) => void process.emit(signal));
  const listening = (["SIGINT", "SIGTERM"] as const)
    .filter((signal) => process.listenerCount(signal) > 0);
  assert.deepEqual(listening, []);
  return value;
}

/** Runs a command against the simulated node, while virtual time passes. */
export async function asked(
  world: RestWorld,
  ...args: readonly string[]
): Promise<Ran> {
  return await world.done(ran(args, sendTo(world), world.sim.clock));
}

/** Passes requests to the node without a socket. */
export function sendTo({ node }: RestWorld): HttpClient {
  return (request) => {
    assert(node.http);
    return node.http.fetch(request, { address: "127.0.0.1", port: 50_000 });
  };
}
