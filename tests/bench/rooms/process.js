// One process of the benchmark: a server, or all of its players. It answers the calls of ../rooms_bench.ts, and any error
// ends it.
import assert from "node:assert/strict";
import { subscribe } from "node:diagnostics_channel";
import { writeFileSync } from "node:fs";
import { Session } from "node:inspector/promises";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { loads, TICK_MS } from "./loads.js";

const given = JSON.parse(process.argv[2]);
const config = { ...given, load: loads[given.load] };
const ready = import(`./${config.file}.js`).then(
  config.isServer ? server : players,
);
const profiler = new Session();
const common = {
  async startProfile() {
    profiler.connect();
    await profiler.post("Profiler.enable");
    await profiler.post("Profiler.start");
  },
  async saveProfile(file) {
    writeFileSync(
      file,
      JSON.stringify((await profiler.post("Profiler.stop")).profile),
    );
  },
};
process.on("disconnect", () => process.exit());
process.on("message", async ([method, argument]) => {
  process.send([await { ...common, ...await ready }[method](argument)]);
});

async function server(system) {
  const { state, server } = await system.serve(config);
  return {
    state,
    counts: () => ({ serverMs: processorMs() }),
    /** The lowest of several readings, since the players' answers to keep-alives come and go. */
    async memory() {
      let lowest = Infinity;
      for (let round = 0; round < 20; round++) {
        // How many connections the players' shared pool keeps for further requests is chance.
        server?.closeIdleConnections();
        // Some objects are freed only after a finalizer has run.
        await sleep(100);
        globalThis.gc();
        const { heapUsed, external } = process.memoryUsage();
        lowest = Math.min(lowest, heapUsed + external);
      }
      return lowest;
    },
  };
}

function players(system) {
  const { load } = config, sockets = [], all = [];
  let sent = 0, joined = 0, latencies = [];
  subscribe("net.client.socket", ({ socket }) => sockets.push(socket));
  const bytes = (field) =>
    sockets.reduce((sum, socket) => sum + socket[field], 0);

  async function join(key, name) {
    /** When each input left whose effect the player hasn't seen yet. */
    const waiting = new Map();
    const changed = (read) => {
      for (const [seq, sentMs] of waiting) {
        if (read(...load.target(name, seq)).seq < seq) break;
        latencies.push(performance.now() - sentMs);
        waiting.delete(seq);
      }
    };
    return {
      key,
      waiting,
      ...await system.join({ ...config, key, name, changed }),
    };
  }

  return {
    counts: () => ({
      clientMs: processorMs(),
      down: bytes("bytesRead"),
      up: bytes("bytesWritten"),
    }),
    /** Returns the number of players. */
    async fill(keys) {
      for (let seat = 0; seat < load.players; seat++) {
        for (const key of keys) all.push(await join(key, `p${seat}`));
      }
      return all.length;
    },
    /** The players take turns. Returns the time from each input until its player has seen the effect. */
    async play(seconds) {
      const rooms = all.length / load.players,
        rate = load.inputsPerSecond * rooms,
        startMs = performance.now();
      latencies = [];
      for (let turn = 0; turn < seconds * rate; turn++) {
        // At even intervals, the inputs would keep their distance from the ticks, and chance would decide the latency.
        const shift = sent * Math.SQRT2 % 1;
        const leftMs = startMs + (turn + shift) * 1_000 / rate -
          performance.now();
        if (leftMs > 0) await sleep(leftMs);
        const player = all[sent % all.length],
          seq = Math.floor(sent++ / rooms) + 1;
        player.waiting.set(seq, performance.now());
        player.send(load.input(seq));
      }
      await until(
        "each player has seen its inputs",
        () => all.every(({ waiting }) => waiting.size === 0),
      );
      await sleep(2 * TICK_MS);
      return latencies;
    },
    async check(states) {
      for (const state of Object.values(states)) {
        assert.notDeepEqual(state, JSON.parse(JSON.stringify(load.initial())));
      }
      await until(
        "each player has the server's state",
        () =>
          all.every(({ key, state }) =>
            isDeepStrictEqual(state(), states[key])
          ),
      );
    },
    async watch(count) {
      for (let left = count; left > 0; left -= 20) {
        all.push(
          ...await Promise.all(
            Array.from(
              { length: Math.min(left, 20) },
              () => join("r0", `v${joined++}`),
            ),
          ),
        );
      }
      // By then, each connection has had a keep-alive, and has its final transport.
      await sleep(6_000);
    },
  };
}

function processorMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

async function until(what, isDone) {
  for (let left = 6_000; !isDone(); left--) {
    assert(left > 0, `Gave up waiting until ${what}`);
    await sleep(20);
  }
}
