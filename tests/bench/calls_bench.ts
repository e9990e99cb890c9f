/**
 * Calls to actors, beside plain XState, moleculer, Effect Cluster, Erlang and a bare socket. Each system has processes of its
 * own, on Node 26, and every answer is checked. The programs are in `calls/`. If others use the processors, too, the CPU time
 * of a call says more than the rate.
 *
 * Needs root, and installs the peers in `dist/calls`. It takes about four minutes.
 *
 * - `ONLY` selects some of `parts`.
 * - `ROUNDS` (9) is the number of alternating rounds, and `MS` (400) the duration of one measurement.
 * - `RELEASED=1` compares with the latest release of Rookery instead of the other systems.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { cp } from "node:fs/promises";
import { needsRelease, released } from "../compat/checkout.ts";
import { bundle } from "../runtimes/bundle.ts";
import { Beam } from "../support/beam/beam.ts";
import { needs } from "../support/needs.ts";
import { type Host, loneHost, type RunningProcess } from "../support/netns.ts";
import { PostgresServer } from "../support/postgres.ts";
import { releasedCopy, root } from "./released.ts";
import { compare, type Contender } from "./rounds.ts";
import { type Row, selected, table } from "./table.ts";

interface Load {
  readonly work: "counter" | "order";
  /** Rookery runs `functions` with `fromHandlers`. A `step` is one of the machine, without the node around it. */
  readonly style: "machine" | "functions" | "reducer" | "stored" | "step";
  /** Whether 1,000 actors take turns. */
  readonly isKeyed?: boolean;
  readonly callers: number;
  /** Whether each call starts in a turn of its own. */
  readonly isSingly?: boolean;
}

/** A system, and its load. */
type Entry = readonly [system: string, load: Load];

/** A load of Rookery, and what it is compared with. */
type Comparison = readonly [own: Load, ...others: Entry[]];

const machine = { work: "order", style: "machine", callers: 64 } as const;
const functions = { ...machine, style: "functions" } as const;
const counter = { ...functions, work: "counter" } as const;
const reducer = { ...counter, style: "reducer" } as const;
const keyed = (load: Load): Load => ({ ...load, isKeyed: true });
const alone = (load: Load): Load => ({ ...load, callers: 1 });
const stored = keyed({ ...machine, style: "stored" });

const parts: Readonly<Record<string, readonly Comparison[]>> = {
  local: [
    { ...machine, style: "step" } as const,
    machine,
    keyed(machine),
    functions,
  ]
    .map((load) => [alone(load), ["XState", alone(machine)]]),
  machine: [machine, keyed(machine), alone(machine)]
    .map((load) => [load, ["moleculer", load]]),
  handlers: [functions, keyed(functions), alone(functions)]
    .map((load) => [load, ["moleculer", load]]),
  counter: [
    [reducer, ["moleculer", counter], ["Erlang", counter]],
    [{ ...counter, style: "machine" }, ["moleculer", counter]],
    [{ ...reducer, isSingly: true }, ["moleculer", {
      ...counter,
      isSingly: true,
    }]],
    [alone(reducer), ["moleculer", alone(counter)], ["echo", alone(counter)]],
  ],
  effect: [keyed(functions), alone(keyed(functions))]
    .map((load) => [load, ["Effect", load]]),
  postgres: [stored, alone(stored)].map((load) => [load, ["Effect", load]]),
};

const folder = "tests/bench/calls", cwd = `${root}dist/calls`;
const forMs = Number(Deno.env.get("MS") ?? 400);

export async function run(): Promise<readonly Row[]> {
  const isReleased = Boolean(Deno.env.get("RELEASED"));
  if (needs("ip", "node26", "npm") || isReleased && needsRelease()) return [];
  const chosen = selected("ONLY", Object.keys(parts));
  await using stack = new AsyncDisposableStack();
  const sources: Record<string, string> = Object.fromEntries(
    ["Rookery", "XState", "moleculer", "Effect", "echo"]
      .map((system) => [system, `${folder}/${system.toLowerCase()}.js`]),
  );
  if (isReleased) {
    const copy = stack.use(
      await releasedCopy(folder, "tests/support/call_rate.mjs"),
    );
    sources[released] = `${copy.folder}/${sources.Rookery}`;
  }
  const bundles = stack.use(await bundle(Object.values(sources)));
  await cp(`${root}${folder}/package.json`, `${cwd}/package.json`);
  const install = ["install", "--silent", "--ignore-scripts", "--omit=peer"];
  execFileSync("npm", install, { cwd, stdio: "inherit" });

  const rows: Row[] = [];
  for (const part of chosen) {
    if (part === "postgres" && needs("postgres")) continue;
    if (part === "counter" && needs("erl", "elixir")) continue;
    const comparisons = parts[part]!.map(([own, ...others]): Comparison =>
      isReleased ? [own, [released, own]] : [own, ...others]
    );
    const programOf = (system: string) =>
      `${bundles.folder}/${sources[system]}`;
    const results = (await measure(part, comparisons, programOf))
      .map((row) => ({ ...row, name: `calls, ${part}, ${row.name}` }));
    // A run is long, and a later part may fail.
    if (part !== chosen.at(-1)) console.error(table(results));
    rows.push(...results);
  }
  return rows;
}

/** The processes of a system, and the way to make them call. */
interface Running {
  readonly processes: readonly RunningProcess[];
  call(load: Load): ReturnType<Contender["call"]>;
}

async function measure(
  part: string,
  comparisons: readonly Comparison[],
  programOf: (system: string) => string,
): Promise<readonly Row[]> {
  await using stack = new AsyncDisposableStack();
  const server = part === "postgres" &&
    stack.use(await PostgresServer.start("on"));
  const roles = part === "local" ? ["both"] : ["callee", "caller"];
  const systems = new Map<string, Running>();
  async function start(system: string): Promise<Running> {
    const host = stack.use(await loneHost());
    if (system === "Erlang") return await startErlang(host, stack);
    const url = server
      ? [`${await server.newDatabase()}?host=${server.folder}`]
      : [];
    const program = programOf(system);
    return await startOnNode(
      host,
      roles.map((role) => [program, role, ...url]),
    );
  }
  const contenders = new Map<string, Contender>();
  async function add([system, load]: Entry, bases: readonly Entry[] = []) {
    if (!systems.has(system)) systems.set(system, await start(system));
    const { processes, call } = systems.get(system)!;
    const name = nameOf([system, load]);
    contenders.set(name, {
      name,
      bases: bases.map(nameOf),
      processes,
      call: () => call(load),
    });
  }
  for (const [own, ...others] of comparisons) {
    await add(["Rookery", own], others);
    for (const other of others) await add(other);
  }
  return await compare([...contenders.values()]);
}

function nameOf(
  [system, { style, isKeyed, callers, isSingly }]: Entry,
): string {
  const who = `${callers}${isSingly ? " single" : ""} caller${
    callers > 1 ? "s" : ""
  }`;
  return `${system} (${style}, ${isKeyed ? "keys" : "named"}, ${who})`;
}

/** Starts a process for each command. The last one calls. */
async function startOnNode(
  host: Host,
  commands: readonly (readonly string[])[],
): Promise<Running> {
  const processes: RunningProcess[] = [];
  for (const command of commands) {
    processes.push(host.spawn(["node26", ...command], { input: true, cwd }));
    await processes.at(-1)!.waitFor(/^ready$/);
  }
  const caller = processes.at(-1)!;
  return {
    processes,
    async call(load) {
      await caller.writeLine(JSON.stringify([load, forMs]));
      return JSON.parse(await caller.waitFor(/^\{"calls"/, 180_000));
    },
  };
}

/** Its callee is a bare process that echoes. */
async function startErlang(
  host: Host,
  stack: AsyncDisposableStack,
): Promise<Running> {
  const path = JSON.stringify(`${root}tests/support/beam/bench.exs`);
  const start = async (name: string) => {
    const beam = stack.use(await Beam.start(host, { name }));
    await beam.eval(`Code.require_file(${path}); Bench.serve()`);
    return beam;
  };
  const [caller, callee] = [await start("a"), await start("b")];
  return {
    processes: [caller.process, callee.process],
    async call({ callers }) {
      const code = `Bench.calls(:"${callee.node}", ${callers}, ${forMs})`;
      const perSecond = Number(await caller.eval(code));
      return { calls: perSecond * forMs / 1_000, perSecond };
    },
  };
}
