/**
 * Compares calls between two processes on loopback: typed actors, moleculer over TCP, Erlang, and a plain echo over
 * `node:net`. Every answer is checked. All but Erlang run on Node 26.
 *
 * Each round measures all of them, and the results are medians of the ratios within a round. If other programs use the
 * processors, too, the processor time per call says more than the rate.
 *
 * moleculer is installed from npm into a temporary folder. Without it, its rows are missing. `RELEASED=1` compares with
 * the latest release of Rookery, on Deno, instead of the other systems.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { needsRelease, released } from "../compat/checkout.ts";
import { bundle } from "../runtimes/bundle.ts";
import { Beam } from "../support/beam/beam.ts";
import {
  RookeryNode,
  type RookeryNodeOptions,
} from "../support/beam/rookery_node.ts";
import { needs } from "../support/needs.ts";
import { type Host, loneHost } from "../support/netns.ts";
import { releasedCopy, root } from "./released.ts";
import { compare, type Contender, forMs } from "./rounds.ts";
import type { Row } from "./table.ts";

const beamProgram = fileURLToPath(
  new URL("../support/beam/bench.exs", import.meta.url),
);

type Load = readonly [callers: number, forMs: number, isSingly: boolean];

const together: Load = [64, forMs, false];
const single: Load = [64, forMs, true];
const oneCaller: Load = [1, forMs, false];

const comparisons = [
  ["typed, 64 callers", "moleculer, 64 callers"],
  ["typed machine, 64 callers", "moleculer, 64 callers"],
  ["typed, 64 callers", "Erlang, 64 callers"],
  ["typed, 64 single callers", "moleculer, 64 single callers"],
  ["typed, 1 caller", "moleculer, 1 caller"],
  ["typed, 1 caller", "bare echo, 1 caller"],
  ...[
    "typed, 64 callers",
    "typed machine, 64 callers",
    "typed, 64 single callers",
    "typed, 1 caller",
  ]
    .map((name) => [name, `${name}, ${released}`] as const),
] as const;

/** Returns no rows without Erlang, Node 26 and `ip`. */
export async function run(): Promise<readonly Row[]> {
  const isReleased = Boolean(Deno.env.get("RELEASED"));
  if (
    isReleased
      ? needs("ip") || needsRelease()
      : needs("ip", "erl", "elixir", "node26")
  ) return [];
  await using host = await loneHost();
  await using stack = new AsyncDisposableStack();
  const contenders = isReleased
    ? [...await rookery(host, stack), ...await release(host, stack)]
    : [
      ...await erlang(host, stack),
      ...await rookeryOnNode(host, stack),
      ...await moleculer(host, stack),
    ];
  return await compare(contenders, comparisons);
}

async function erlang(
  host: Host,
  stack: AsyncDisposableStack,
): Promise<readonly Contender[]> {
  const start = async (name: string) => {
    const beam = stack.use(await Beam.start(host, { name }));
    const path = JSON.stringify(beamProgram);
    await beam.eval(`Code.require_file(${path}); Bench.serve()`);
    return beam;
  };
  const [a, b] = [await start("a"), await start("b")];
  return [64, 1].map((callers) => ({
    name: `Erlang, ${callers === 1 ? "1 caller" : `${callers} callers`}`,
    processes: [a.process, b.process],
    rate: async () =>
      Number(await a.eval(`Bench.calls(:"${b.node}", ${callers}, ${forMs})`)),
  }));
}

async function release(
  host: Host,
  stack: AsyncDisposableStack,
): Promise<readonly Contender[]> {
  const { folder } = stack.use(await releasedCopy("tests/support"));
  const command = [
    Deno.execPath(),
    "run",
    "--allow-net",
    `--config=${root}${folder}/deno.json`,
    `${root}${folder}/tests/support/beam/driver.ts`,
  ];
  const contenders = await rookery(host, stack, {
    suffix: "_released",
    command,
  });
  return contenders.filter(({ name }) => name.startsWith("typed"))
    .map((each) => ({ ...each, name: `${each.name}, ${released}` }));
}

/** Rookery on the same runtime as moleculer, so that only the libraries differ. */
async function rookeryOnNode(
  host: Host,
  stack: AsyncDisposableStack,
): Promise<readonly Contender[]> {
  const driver = "tests/support/beam/driver";
  const { folder } = stack.use(await bundle([`${driver}.ts`]));
  return await rookery(host, stack, {
    command: ["node26", `${folder}/${driver}.js`],
  });
}

/** `suffix` ends the names of both nodes. */
async function rookery(
  host: Host,
  stack: AsyncDisposableStack,
  { suffix = "", ...options }: RookeryNodeOptions & {
    readonly suffix?: string;
  } = {},
): Promise<readonly Contender[]> {
  const start = async (name: string): Promise<RookeryNode> =>
    stack.use(
      await RookeryNode.start(host, { ...options, name: name + suffix }),
    );
  const caller = await start("caller");
  const callee = await start("callee");
  const port = await callee.run(({ node, actors, net }) => {
    node.spawn("doubler", actors.doubler);
    node.spawn("machine", actors.doublerMachine);
    const server = net.createServer(
      { noDelay: true },
      (socket) => void socket.on("data", (bytes) => void socket.write(bytes)),
    );
    return new Promise<number>((resolve) =>
      server.listen(0, "127.0.0.1", () => {
        resolve((server.address() as { port: number }).port);
      })
    );
  });
  await caller.run(({ node }, to) => node.connect(to), callee.node);
  const processes = [caller.process, callee.process];
  const typed = (name: string, actor: string, load: Load): Contender => ({
    name,
    processes,
    rate: () => caller.run(callActor, actor, load),
  });
  return [
    typed("typed, 64 callers", "doubler", together),
    typed("typed machine, 64 callers", "machine", together),
    typed("typed, 64 single callers", "doubler", single),
    typed("typed, 1 caller", "doubler", oneCaller),
    {
      name: "bare echo, 1 caller",
      processes,
      rate: () => caller.run(callEcho, port, oneCaller),
    },
  ];
}

type Scope = Parameters<Parameters<RookeryNode["run"]>[0]>[0];

/** Calls an actor of another node, and returns the calls per second. Runs in the process of the calling node. */
export async function callActor(
  { node, callRate }: Scope,
  name: string,
  load: Load,
): Promise<number> {
  const actor = node.actor(name);
  const before = (await actor.snapshot()).context.count;
  let calls = 0;
  const rate = await callRate(async (n: number) => {
    calls++;
    const answer = await actor.ask({ type: "double", n });
    if (answer !== n * 2) throw new Error(`${answer} is not 2 * ${n}`);
  }, ...load);
  const { context } = await actor.snapshot();
  if (context.count !== before + calls) throw new Error("It missed a call");
  return rate;
}

async function callEcho(
  { net, callRate }: Scope,
  port: number,
  load: Load,
): Promise<number> {
  const socket = net.connect({ port, host: "127.0.0.1", noDelay: true });
  const message = new Uint8Array(40).fill(7);
  let answered = (_: number) => {};
  socket.on("data", ({ length }) => answered(length));
  await new Promise<void>((resolve) => void socket.once("connect", resolve));
  const rate = await callRate(async () => {
    const answer = new Promise<number>((resolve) => answered = resolve);
    socket.write(message);
    if (await answer !== message.length) {
      throw new Error("The answer is incomplete");
    }
  }, ...load);
  socket.destroy();
  return rate;
}

async function moleculer(
  host: Host,
  stack: AsyncDisposableStack,
): Promise<readonly Contender[]> {
  if (needs("npm")) return [];
  const folder = await Deno.makeTempDir({ prefix: "rookery-moleculer-" });
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const { success } = await new Deno.Command("npm", {
    args: ["install", "--prefix", folder, "--no-audit", "moleculer@0.15.2"],
    stdout: "null",
  }).output();
  if (!success) return [];
  const program = fileURLToPath(new URL("moleculer_node.mjs", import.meta.url));
  const start = (...names: readonly string[]) =>
    stack.use(
      host.spawn(["node26", program, folder, ...names], { input: true }),
    );
  const caller = start("caller", "6001", "callee", "6002");
  const callee = start("callee", "6002", "caller", "6001");
  const processes = [caller, callee];
  await Promise.all(processes.map((node) => node.waitFor(/^ready$/)));
  return ([
    ["moleculer, 64 callers", together],
    ["moleculer, 64 single callers", single],
    ["moleculer, 1 caller", oneCaller],
  ] as const).map(([name, load]) => ({
    name,
    processes,
    async rate() {
      await caller.writeLine(JSON.stringify(load));
      return Number(await caller.waitFor(/^[\d.]+$/));
    },
  }));
}
