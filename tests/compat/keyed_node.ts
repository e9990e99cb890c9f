/**
 * A node for keyed_test.ts, which hosts rooms or calls them. The `deno.json` that runs it decides which release it uses.
 *
 * Its arguments are its name, its role, the port of EPMD, the number of keys, and the nodes to connect to. The role is `caller`,
 * `host`, or `saved=` or `durable=` and a SQLite file. It stops on SIGTERM. SIGUSR2 pauses and resumes a caller.
 *
 * @module
 */
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import {
  type ByKey,
  type Reply,
  reply,
  startNode,
  waitForNodes,
} from "rookery";
import { assign, sendTo, setup } from "xstate";

const [name, given, port, keyCount, ...connect] = Deno.args as [
  string,
  string,
  string,
  string,
];
const [role, store] = given.split("=");
const patient = { timeoutMs: 60_000 };
const numerals = (length: number) => Array.from({ length }, (_, n) => `${n}`);
const keys = numerals(Number(keyCount));

interface Add {
  readonly type: "add";
  readonly caller: string;
  readonly reply: Reply<number>;
}

/** Counts the calls of each caller. */
const tally = setup({
  types: { context: {} as Record<string, number>, events: {} as Add },
}).createMachine({
  context: {},
  on: {
    add: {
      actions: [
        assign(({ context, event: { caller } }) => ({
          [caller]: (context[caller] ?? 0) + 1,
        })),
        reply(({ context, event }) => context[event.caller]!),
      ],
    },
  },
});

/** Has a child, a timer, and a state of 10 kB that isn't plain JSON. */
const room = setup({
  types: {
    context: {} as {
      bornOn: string;
      ticks: number;
      board: Map<number, string>;
    },
    events: {} as Add,
  },
  actors: { tally },
}).createMachine({
  context: () => ({
    bornOn: name,
    ticks: 0,
    board: new Map(numerals(60).map((text, at) => [at, text.repeat(100)])),
  }),
  invoke: { id: "tally", src: "tally" },
  on: { add: { actions: sendTo("tally", ({ event }) => event) } },
  initial: "ticking",
  states: {
    ticking: {
      after: {
        500: {
          target: "ticking",
          reenter: true,
          actions: assign({ ticks: ({ context }) => context.ticks + 1 }),
        },
      },
    },
  },
});

const node = await startNode<{ room: ByKey<typeof room> }>({
  name,
  topologies: {},
  ...store && { durable: { store } },
  // Generous limits, for a busy machine.
  drain_ms: 60_000,
  distribution: {
    cookie: "a cookie for this test",
    epmd_port: Number(port),
    down_after_ms: 60_000,
    connect,
  },
});
node.events.subscribe((event) => {
  if (/^(state_|actor_crashed|message_dropped)/.test(event.type)) {
    console.log("fault", JSON.stringify(event));
  }
});
await waitForNodes(node, connect.length + 1, patient);
let isStopping = false, isPaused = false;
process.on("SIGUSR2", () => isPaused = !isPaused);
process.on("SIGTERM", () => isStopping = true);

if (role !== "caller") {
  if (role === "durable") node.host("room", room);
  else node.host("room", room, { store: role === "saved" && { everyMs: 200 } });
  while (!node.health().isReady) await sleep(20);
  console.log("ready");
  while (!isStopping) await sleep(20);
} else {
  console.log("ready");
  for (let round = 1; !isStopping; round++) {
    await Promise.all(keys.map((key) => add(key, round)));
    console.log("round");
    await sleep(10);
    if (isPaused) console.log("paused");
    while (isPaused) await sleep(20);
  }
  console.log("born on", ...new Set(await Promise.all(keys.map(birthplace))));
}
await node.stop();
process.exit();

async function add(key: string, expected: number): Promise<void> {
  const count = await node.actor("room", key)
    .ask({ type: "add", caller: name }, patient).catch(String);
  if (count !== expected) console.log("fault", key, expected, count);
}

/** Also checks that the room's timer still runs, and that its board is whole. */
async function birthplace(key: string): Promise<string> {
  const actor = node.actor("room", key);
  const { context: { ticks, bornOn, board } } = await actor.snapshot(patient);
  await actor.waitFor(({ context }) => context.ticks > ticks, patient);
  if (board.get(59) !== "59".repeat(100)) console.log("fault", key, board);
  return bornOn;
}
