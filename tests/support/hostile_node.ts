/**
 * Runs a node in a separate process on loopback, for tests that attack it over real sockets.
 *
 * @module
 */
import { connect, type Socket } from "node:net";
import { RunningProcess } from "./netns_process.ts";
import { bundledProgram, NodeProcess } from "./node_process.ts";

/** Starts a node with HTTP on loopback. `descriptorsMax` is its `ulimit -n`. */
export function hostileNode(
  args: readonly string[] = [],
  descriptorsMax?: number,
): NodeProcess {
  const command = [...bundledProgram(), "--json", "--no-gossip", ...args];
  const limited = [
    "sh",
    "-c",
    `ulimit -n ${descriptorsMax}; exec "$@"`,
    "sh",
    ...command,
  ];
  return new NodeProcess(
    new RunningProcess(descriptorsMax === undefined ? command : limited),
  );
}

/** Peak memory of a process, in MiB. */
export async function peakMib({ process }: NodeProcess): Promise<number> {
  const status = await Deno.readTextFile(`/proc/${process.pid}/status`);
  return Number(/VmHWM:\s+(\d+)/.exec(status)![1]) / 1_024;
}

/** Connects from any loopback address, such as 127.0.0.9, and ignores errors. */
export function attack(port: number, localAddress = "127.0.0.1"): Socket {
  const socket = connect({ host: "127.0.0.1", port, localAddress });
  socket.on("error", () => {});
  socket.resume();
  return socket;
}

/** Resolves when the connection is open or was refused. */
export function opened(socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    socket.once("connect", () => resolve());
    socket.once("close", () => resolve());
  });
}

/** Resolves when the other side has closed the connection. */
export function closed(socket: Socket): Promise<void> {
  if (socket.destroyed) return Promise.resolve();
  return new Promise((resolve) => socket.once("close", () => resolve()));
}
