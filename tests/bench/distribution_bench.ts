/**
 * Compares the Erlang distribution between a BEAM node and a Rookery node with that between two BEAM nodes: calls, small and
 * large messages in both directions, and connecting. Also compares large messages with plain `node:net`.
 *
 * Each round measures all of them, and the results are medians of the ratios within a round.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { Beam } from "../support/beam/beam.ts";
import { PlainNode } from "../support/beam/rookery_node.ts";
import { needs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";
import { median, type Row } from "./table.ts";

const rounds = 9;
const callsForMs = 1_500;
const smallBytes = 100;
const smallCount = 100_000;
const largeBytes = 1_000_000;
const largeCount = 1_000;
const connectsEach = 9;
const patienceMs = 120_000;

const program = fileURLToPath(
  new URL("../support/beam/bench.exs", import.meta.url),
);

interface Measure {
  readonly name: string;
  readonly unit: string;
  /** Elixir expression that measures from a BEAM node to the node with this name. */
  readonly elixir: (node: string) => string;
  /** Measures from a Rookery node to a BEAM node. */
  readonly reverse?: (rookery: PlainNode, node: string) => Promise<number>;
  /** Measures `node:net` from a Rookery node's process to a server on this port. */
  readonly bare?: (rookery: PlainNode, port: number) => Promise<number>;
}

const measures: readonly Measure[] = [
  ...[1, 64].map((outstanding): Measure => ({
    name: `calls, ${outstanding} outstanding`,
    unit: "/s",
    elixir: (node) => `Bench.calls(${node}, ${outstanding}, ${callsForMs})`,
    reverse: (rookery, node) => calls(rookery, node, outstanding),
  })),
  {
    name: `messages of ${smallBytes} bytes`,
    unit: "/s",
    elixir: (node) => `Bench.sends(${node}, ${smallBytes}, ${smallCount})`,
    reverse: (rookery, node) => sends(rookery, node, smallBytes, smallCount),
  },
  {
    name: "messages of 1 MB",
    unit: "/s",
    elixir: (node) => `Bench.sends(${node}, ${largeBytes}, ${largeCount})`,
    reverse: (rookery, node) => sends(rookery, node, largeBytes, largeCount),
    bare: (rookery, port) => pour(rookery, port, largeBytes, largeCount),
  },
  {
    name: "connecting, median",
    unit: "ms",
    elixir: (node) => `Bench.connects(${node}, ${connectsEach})`,
  },
];

/** Returns no rows without Erlang. */
export async function run(): Promise<readonly Row[]> {
  if (needs("ip", "erl", "elixir")) return [];
  await using host = await loneHost();
  // The first one starts EPMD.
  await using a = await Beam.start(host, { name: "a" });
  await using b = await Beam.start(host, { name: "b" });
  await using rookery = await PlainNode.start(host);
  await using other = await PlainNode.start(host, { name: "other" });
  const port = await other.run(drain, largeBytes * largeCount);
  for (const beam of [a, b]) {
    await beam.eval(
      `Code.require_file(${JSON.stringify(program)}); Bench.serve()`,
    );
  }
  await rookery.run(({ node, actors }) => {
    node.erlang.spawn("echo", actors.echo);
    node.erlang.spawn("sink", actors.sink);
  });
  const rows: Row[] = [];
  for (const { name, unit, elixir, reverse, bare } of measures) {
    const toBeam: number[] = [],
      toRookery: number[] = [],
      fromRookery: number[] = [];
    const overNet: number[] = [];
    for (let round = 0; round < rounds; round++) {
      toBeam.push(await measured(a, elixir(`:"${b.node}"`)));
      toRookery.push(await measured(a, elixir(`:"${rookery.node}"`)));
      if (reverse) fromRookery.push(await reverse(rookery, b.node));
      if (bare) overNet.push(await bare(rookery, port));
    }
    rows.push(...compared(name, unit, "BEAM to BEAM", toBeam));
    rows.push(...compared(name, unit, "BEAM to Rookery", toRookery, toBeam));
    if (reverse) {
      rows.push(
        ...compared(name, unit, "Rookery to BEAM", fromRookery, toBeam),
      );
    }
    if (bare) {
      rows.push(...compared(name, unit, "node:net", overNet));
      rows.push(
        shareOf(name, "BEAM to Rookery, of node:net", toRookery, overNet),
      );
      rows.push(
        shareOf(name, "Rookery to BEAM, of node:net", fromRookery, overNet),
      );
    }
  }
  return rows;
}

async function measured(beam: Beam, expression: string): Promise<number> {
  return Number(await beam.eval(expression, patienceMs));
}

/** The median of the values, and of their ratios to `base`. */
function compared(
  name: string,
  unit: string,
  between: string,
  values: readonly number[],
  base?: readonly number[],
): readonly Row[] {
  const value = median(values);
  const row = { name: `${name}: ${between}`, value, unit };
  if (!base) return [row];
  return [row, shareOf(name, `${between}, ratio`, values, base)];
}

function shareOf(
  name: string,
  what: string,
  values: readonly number[],
  base: readonly number[],
): Row {
  const ratios = values.map((value, round) => value / base[round]!);
  return { name: `${name}: ${what}`, value: median(ratios), unit: "" };
}

type Scope = Parameters<Parameters<PlainNode["run"]>[0]>[0];

/** Starts a server that sends one byte for each `bytes` bytes it receives. Returns its port. */
function drain({ net }: Scope, bytes: number): Promise<number> {
  const server = net.createServer((socket) => {
    let left = bytes;
    socket.on("data", ({ length }) => {
      left -= length;
      if (left > 0) return;
      left += bytes;
      socket.write("x");
    });
  });
  return new Promise((resolve) =>
    server.listen(0, "127.0.0.1", () => {
      resolve((server.address() as { port: number }).port);
    })
  );
}

/** Messages per second over `node:net`. */
function pour(
  rookery: PlainNode,
  port: number,
  bytes: number,
  count: number,
): Promise<number> {
  return rookery.run(
    async ({ net }, port, bytes, count) => {
      const socket = net.connect({ port, host: "127.0.0.1" });
      const once = (event: string) =>
        new Promise((resolve) => void socket.once(event, resolve));
      await once("connect");
      const arrived = once("data");
      const message = new Uint8Array(bytes).fill(7);
      const beganMs = performance.now();
      for (let sent = 0; sent < count; sent++) {
        if (!socket.write(message)) await once("drain");
      }
      await arrived;
      socket.destroy();
      return count / (performance.now() - beganMs) * 1_000;
    },
    port,
    bytes,
    count,
  );
}

/** Like `Bench.calls`, from a Rookery node. */
function calls(
  rookery: PlainNode,
  to: string,
  outstanding: number,
): Promise<number> {
  return rookery.run(
    async ({ node, etf }, to, outstanding, forMs) => {
      const echo = node.erlang.actor({ name: "echo", node: to });
      const ping = etf.atom("ping");
      const beganMs = performance.now();
      let count = 0;
      await Promise.all(Array.from({ length: outstanding }, async () => {
        do {
          await echo.call(ping);
          count++;
        } while (performance.now() - beganMs < forMs);
      }));
      return count / (performance.now() - beganMs) * 1_000;
    },
    to,
    outstanding,
    callsForMs,
  );
}

/** Like `Bench.sends`, from a Rookery node. */
function sends(
  rookery: PlainNode,
  to: string,
  bytes: number,
  count: number,
): Promise<number> {
  return rookery.run(
    async ({ node, etf }, to, bytes, count) => {
      const sink = node.erlang.actor({ name: "sink", node: to });
      const message = etf.tuple(
        etf.atom("data"),
        new Uint8Array(bytes).fill(7),
      );
      const options = { timeoutMs: 60_000 };
      await sink.call(etf.atom("count"), options);
      const beganMs = performance.now();
      for (let sent = 0; sent < count; sent++) {
        // The send queue is full.
        if (!sink.send(message)) {
          await new Promise((done) => setTimeout(done));
        }
      }
      const arrived = await sink.call(etf.atom("count"), options);
      if (arrived !== count) throw new Error(`${arrived} of ${count} arrived`);
      return count / (performance.now() - beganMs) * 1_000;
    },
    to,
    bytes,
    count,
  );
}
