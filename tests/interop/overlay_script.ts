/**
 * A member of the overlay `bus` that prints the events it gets, and exits on the text `exit`. Its argument is a `Script`,
 * and each line of its input a `Command`, both as JSON.
 *
 * @module
 */
import process from "node:process";
import { createInterface } from "node:readline";
import {
  connectOverlay,
  type OverlayClientSettings,
  type OverlaySettings,
  startNode,
} from "../../mod.ts";

export interface Script {
  readonly node?: OverlaySettings;
  readonly client?: OverlayClientSettings;
  readonly types?: readonly string[];
  /** Runs as soon as it has started. */
  readonly first?: Command;
}

export interface Command {
  readonly type: string;
  readonly text: string;
  readonly to?: { readonly address: string; readonly port: number };
  /** Whether it exits after publishing, does so with `Deno.exit` or an exception, or publishes in a listener for `exit`. */
  readonly exit?: "after" | "deno" | "throw" | "before";
}

const script: Script = JSON.parse(process.argv[2]!);
const { types = [] } = script;
const client = script.client && await connectOverlay(script.client);
const node = script.node &&
  await startNode({ topologies: {}, overlays: { bus: script.node } });

function perform({ type, text, to, exit }: Command): void {
  const fields = [{ id: 1, type: "string", value: text }] as const;
  const publish = () =>
    node?.overlays.publish("bus", type, fields, to) ??
      client!.publish(type, fields);
  if (exit === "before") process.on("exit", publish);
  else publish();
  if (exit === "deno") Deno.exit(0);
  if (exit === "throw") throw new Error("on purpose");
  if (exit) process.exit(0);
}

if (script.first) perform(script.first);
createInterface({ input: process.stdin }).on(
  "line",
  (line) => setTimeout(perform, 0, JSON.parse(line)),
);
setInterval(() => {
  const known = node?.overlays.subscriptions("bus") ?? [];
  console.log(`knows ${JSON.stringify(known)}`);
}, 100);
for await (
  const { fields } of node?.overlays.subscribe("bus", types) ??
    client!.subscribe(types)
) {
  console.log(`got ${fields[0]!.value}`);
  if (fields[0]!.value === "exit") process.exit(0);
}
