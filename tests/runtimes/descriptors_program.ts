/**
 * Needs HTTP for the first time while it has no free file descriptor, frees them, and prints what happened.
 * Its argument says what it needs then: a `request`, or the `server`. It must run with a low `ulimit -n`.
 *
 * @module
 */
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { connect } from "node:net";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { startNode } from "rookery";

const http = { address: "127.0.0.1", port: Number(process.argv[3]) };
const url = `http://127.0.0.1:${http.port}/livez`;
const isRequest = process.argv[2] === "request";
await using node = await startNode({
  topologies: {},
  ...isRequest && { http },
});

// Deno sets parts of itself up with the first connection, which in a real node is the listener's probe at its start.
if (isRequest) {
  const socket = connect(http.port, http.address);
  await once(socket, "connect");
  await once(socket.end(), "close");
}

// Shortly after its start, Deno sets up its handling of signals, and panics if no descriptor is free at that moment.
// A handler, which each real server has, makes it do that now.
process.on("SIGTERM", () => process.exit(1));

const held: number[] = [];
/** Also takes what the listener's probe has freed since the last call. */
function exhaust(): void {
  try {
    while (held.length < 10_000) held.push(openSync("/dev/null", "r"));
  } catch {
    return;
  }
  throw new Error("File descriptors don't run out");
}

exhaust();
await sleep(200);
exhaust();
const first = isRequest
  ? (await node.http!.fetch(new Request(url))).status
  : await node.reconfigureHttp(http).then(() => "serves", () => "refused");
held.forEach((file) => closeSync(file));

if (!isRequest) await node.reconfigureHttp(http);
console.log(first, (await node.http!.fetch(new Request(url))).status);
