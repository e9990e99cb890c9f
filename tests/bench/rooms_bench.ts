/**
 * Rooms beside those of Colyseus, in the three loads of `rooms/loads.js`: processor time and bytes for a player and a second,
 * and the time until a player sees the effect of an input. The systems play in turns, and each player must end with the
 * server's state. Also compares these, the memory of an idle connection and the size of the client with the latest release.
 * Of Colyseus's players, only one decodes the text, so their time is too low in that load.
 *
 * Needs `node26`, and installs Colyseus in `dist/rooms`. It takes about 12 minutes. Variables:
 *
 * - `PARTS` selects some of `arena`, `board`, `text`, `idle` and `size`, and `ONLY` some of the `systems` below.
 * - `ROOMS` (4; for the text 1), `ROUNDS` (5), `ROUND_S` of play in each (4), and `WARM_S` of play before them (60). V8 compiles for
 *   about that long, and its threads count as the server's time. The first 15 s are reported apart.
 * - `AT_ONCE=1` lets the systems play each round at the same time. That steadies their ratios while cores are left.
 * - `PROFILE` names a folder. It gets a profile of each process, from one more round.
 *
 * @module
 */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { cp } from "node:fs/promises";
import { gzipSync } from "node:zlib";
import { needsRelease } from "../compat/checkout.ts";
import { bundle } from "../runtimes/bundle.ts";
import { freePort } from "../support/free_port.ts";
import { needs } from "../support/needs.ts";
import { releasedCopy, root } from "./released.ts";
import { median, type Row } from "./table.ts";

interface System {
  readonly file: "colyseus" | "rookery";
  /** Options of `serve`. */
  readonly options?: object;
  /** Whether the rooms run on another node than the one that serves them. */
  readonly isFar?: boolean;
  /** Whether the rooms have the option `freeze`. */
  readonly isFrozen?: boolean;
  readonly isReleased?: boolean;
  /** Whether the socket compresses each message. It takes part only if `ONLY` names it. */
  readonly isCompressed?: boolean;
  /** Whether it takes part only in `idle`, unless `ONLY` names it. One request for each input overloads four rooms. */
  readonly isSlow?: boolean;
}

const socket = { socket: true, socketHeaders: ["x-player"] };

const systems: Readonly<Record<string, System>> = {
  colyseus: { file: "colyseus" },
  socket: { file: "rookery", options: socket },
  "socket-frozen": { file: "rookery", options: socket, isFrozen: true },
  "socket-far": { file: "rookery", options: socket, isFar: true },
  "socket-released": { file: "rookery", options: socket, isReleased: true },
  "socket-deflate": { file: "rookery", options: socket, isCompressed: true },
  batches: { file: "rookery", options: { batches: true } },
  plain: { file: "rookery", options: {}, isSlow: true },
  released: { file: "rookery", options: {}, isSlow: true, isReleased: true },
};

/** The systems to which the others are compared. */
const bases = ["colyseus", "socket-released"];

/** The beginning of the warm-up, which is measured too, in seconds. */
const COLD_S = 15;

/** Idle connections that are measured. As many precede them, so that what a server needs only once doesn't count. */
const IDLE = 300;

/** V8 adds and drops compiled code at any time, which would change the memory of a connection by up to 2 kB. */
const interpreted = [
  "--max-opt=0",
  "--no-flush-bytecode",
  "--no-lazy-feedback-allocation",
];

const installed = `${root}dist/rooms`, library = "tests/bench/rooms/library";
const setting = (name: string, usual: number): number =>
  Number(Deno.env.get(name) ?? usual);

/** Calls a method of `rooms/process.js`. */
type Call = <Result>(method: string, argument?: unknown) => Promise<Result>;

interface Running {
  readonly name: string;
  readonly servers: readonly Call[];
  readonly players: Call;
}

type Start = (
  name: string,
  load: string,
  made: AsyncDisposableStack,
  serverFlags?: readonly string[],
) => Promise<Running>;

export async function run(): Promise<readonly Row[]> {
  if (needs("node26", "npm") || needsRelease()) return [];
  const parts = selected("PARTS", ["arena", "board", "text", "idle", "size"]);
  const names = selected("ONLY", Object.keys(systems)).filter((name) =>
    Deno.env.has("ONLY") || !systems[name]!.isCompressed
  );
  await cp(`${root}tests/bench/rooms`, installed, { recursive: true });
  execFileSync("npm", ["install", "--silent", "--ignore-scripts"], {
    cwd: installed,
    stdio: "inherit",
  });
  await using copy = await releasedCopy("tests/bench/rooms");
  await using today = await bundle([`${library}.ts`]);
  await using released = await bundle([`${copy.folder}/${library}.ts`]);
  const start: Start = (name, load, made, serverFlags = []) => {
    const folder = systems[name]!.isReleased
      ? `${released.folder}/${copy.folder}`
      : today.folder;
    return startSystem(
      name,
      { load, library: `${folder}/${library}.js` },
      made,
      serverFlags,
    );
  };
  const playing = names.filter((name) =>
    Deno.env.has("ONLY") || !systems[name]!.isSlow
  );
  const rows: Row[] = [];
  for (const part of parts) {
    if (part === "size") rows.push(...clientSizes(copy.folder));
    else if (part === "idle") rows.push(...await idleMemory(names, start));
    else rows.push(...await play(part, playing, start));
  }
  return rows;
}

const figures = {
  serverMs: ["server's time", "ms"],
  coldMs: [`server's time in the first ${COLD_S} s`, "ms"],
  clientMs: ["client's time", "ms"],
  down: ["bytes down", "B"],
  up: ["bytes up", "B"],
  latency: ["median latency", "ms"],
  latency99: ["99th percentile of latency", "ms"],
} as const;

type Round = Record<string, number>;

async function play(
  load: string,
  names: readonly string[],
  start: Start,
): Promise<readonly Row[]> {
  await using made = new AsyncDisposableStack();
  // Those who send the whole text for each change would overload the players of four rooms.
  const length = setting("ROOMS", load === "text" ? 1 : 4);
  const keys = Array.from({ length }, (_, at) => `r${at}`);
  const all: (Running & { count: number; rounds: Round[] })[] = [];
  for (const name of names) {
    const running = await start(name, load, made);
    all.push({
      ...running,
      count: await running.players("fill", keys),
      rounds: [],
    });
  }
  const cold = await Promise.all(all.map(async (one) => {
    const { serverMs } = await playRound(one, one.count, COLD_S);
    await one.players("play", setting("WARM_S", 60) - COLD_S);
    return serverMs!;
  }));
  const turns = all.map((one, at) => async (): Promise<void> => {
    const round = await playRound(one, one.count, setting("ROUND_S", 4));
    one.rounds.push({ ...round, coldMs: cold[at]! });
  });
  for (let round = 0; round < setting("ROUNDS", 5); round++) {
    if (setting("AT_ONCE", 0)) await Promise.all(turns.map((turn) => turn()));
    else {
      for (const turn of round % 2 ? turns.toReversed() : turns) {
        await turn();
      }
    }
  }
  for (const { name, servers, players } of all) {
    const folder = Deno.env.get("PROFILE");
    if (folder) {
      await profile(
        [...servers, players],
        `${Deno.realPathSync(folder)}/${load}-${name}`,
      );
    }
    const states = keys.map(async (
      key,
    ) => [key, await servers[0]!("state", key)]);
    await players("check", Object.fromEntries(await Promise.all(states)));
  }
  return Object.entries(figures).flatMap(([field, [text, unit]]) =>
    all.flatMap(({ name, rounds }) => {
      const values = rounds.map((round) => round[field]!);
      const row = {
        name: `rooms, ${load}, ${text}: ${name}`,
        value: median(values),
        unit,
      };
      const others = all.filter((base) =>
        bases.includes(base.name) && base.name !== name && name !== "colyseus"
      );
      return [
        row,
        ...others.map((base) => ({
          name: `${row.name} / ${base.name}`,
          value: median(
            values.map((value, at) => value / base.rounds[at]![field]!),
          ),
          unit: "",
        })),
      ];
    })
  );
}

async function playRound(
  { servers, players }: Running,
  count: number,
  seconds: number,
): Promise<Round> {
  const round: Round = {};
  const addCounts = async (sign: number): Promise<void> => {
    for (
      const counts of await Promise.all(
        [...servers, players].map((call) => call<Round>("counts")),
      )
    ) {
      for (const [field, value] of Object.entries(counts)) {
        round[field] = (round[field] ?? 0) + sign * value / seconds / count;
      }
    }
  };
  await addCounts(-1);
  const latencies = await players<number[]>("play", seconds);
  await addCounts(1);
  const latency99 = latencies.toSorted((a, b) =>
    a - b
  )[Math.floor(latencies.length * 0.99)]!;
  return { ...round, latency: median(latencies), latency99 };
}

/** The players are the last process. */
async function profile(
  processes: readonly Call[],
  prefix: string,
): Promise<void> {
  for (const call of processes) await call("startProfile");
  await processes.at(-1)!("play", setting("ROUND_S", 4));
  for (const [at, call] of processes.entries()) {
    await call(
      "saveProfile",
      `${prefix}-${
        at === processes.length - 1 ? "players" : `server${at}`
      }.cpuprofile`,
    );
  }
}

/** Counts the heap and the buffers of the servers, for viewers of one arena. Load doesn't change these, so all run at once. */
async function idleMemory(
  names: readonly string[],
  start: Start,
): Promise<readonly Row[]> {
  await using made = new AsyncDisposableStack();
  return await Promise.all(names.map(async (name) => {
    const { servers, players } = await start(name, "arena", made, interpreted);
    const withMore = async (): Promise<number> => {
      await players("watch", IDLE);
      const each = await Promise.all(
        servers.map((call) => call<number>("memory")),
      );
      return each.reduce((sum, bytes) => sum + bytes);
    };
    const before = await withMore(), after = await withMore();
    return {
      name: `rooms, memory of an idle connection: ${name}`,
      value: (after - before) / IDLE / 1_000,
      unit: "kB",
    };
  }));
}

function clientSizes(released: string): readonly Row[] {
  return Object.entries({ today: ".", released }).map(([name, folder]) => {
    const args = [
      "bundle",
      "--quiet",
      "--minify",
      "--platform=browser",
      "src/client/mod.ts",
    ];
    const { length } = gzipSync(
      execFileSync(Deno.execPath(), args, { cwd: root + folder }),
    );
    return {
      name: `rooms, client with gzip: ${name}`,
      value: length / 1_000,
      unit: "kB",
    };
  });
}

async function startSystem(
  name: string,
  given: object,
  made: AsyncDisposableStack,
  serverFlags: readonly string[],
): Promise<Running> {
  const config = {
    ...systems[name],
    ...given,
    port: freePort(),
    epmdPort: freePort(),
  };
  const servers: Call[] = [];
  for (const role of config.isFar ? ["host", "pages"] : [undefined]) {
    servers.push(
      startProcess(
        name,
        { ...config, isServer: true, role },
        made,
        serverFlags,
      ),
    );
    await servers.at(-1)!("counts");
  }
  return { name, servers, players: startProcess(name, config, made) };
}

function startProcess(
  name: string,
  config: object,
  made: AsyncDisposableStack,
  flags: readonly string[] = [],
): Call {
  const child = spawn("node26", [
    "--expose-gc",
    ...flags,
    "process.js",
    JSON.stringify(config),
  ], {
    cwd: installed,
    stdio: ["ignore", "inherit", "inherit", "ipc"],
  });
  const ended = once(child, "exit");
  made.defer(async () => {
    child.kill("SIGKILL");
    await ended;
  });
  let last: Promise<unknown> = Promise.resolve();
  // Answers name no call, so each call waits for the one before it.
  return <Result>(method: string, argument?: unknown) => {
    const result = last.then(async () => {
      child.send([method, argument]);
      const answer = await Promise.race([
        once(child, "message"),
        ended.then(() => undefined),
      ]);
      if (!answer) {
        throw new Error(`A process of ${name} has ended during ${method}`);
      }
      return answer[0][0] as Result;
    });
    last = result;
    return result;
  };
}

function selected(variable: string, all: readonly string[]): readonly string[] {
  const given = Deno.env.get(variable)?.split(",") ?? all;
  if (given.every((name) => all.includes(name))) return given;
  throw new Error(`${variable}=${given}: choose from ${all.join(", ")}`);
}
