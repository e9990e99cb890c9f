// A process of Effect Cluster over TCP, without stored messages. ../../keyed_bench.ts installs and runs it.
//
//     node node.js callee
//     node node.js caller KEYS     measures for each line of its input, and prints the calls per second
import { createRequire } from "node:module";
import process from "node:process";
import { createInterface } from "node:readline";

// These exist only in the folder that the benchmark prepares, so the project's type check must not look for them.
const require = createRequire(import.meta.url);
const NodeClusterSocket = require("@effect/platform-node/NodeClusterSocket");
const { Effect, Layer, ManagedRuntime, Option, Schema } = require("effect");
const { Entity, MessageStorage, Runner, RunnerAddress, RunnerStorage } =
  require("effect/cluster");
const { Rpc } = require("effect/rpc");
const { callRate } = require("./call_rate.mjs");

const [role, keys] = process.argv.slice(2);
const address = RunnerAddress.make("127.0.0.1", 6_100);

const Doubler = Entity.make("doubler", [
  Rpc.make("double", { payload: { n: Schema.Number }, success: Schema.Number }),
]);

if (role === "callee") await serve();
else await call();

async function serve() {
  const entities = Doubler.toLayer(Effect.sync(() => {
    const state = { count: 0 };
    return {
      double: ({ payload }) =>
        Effect.sync(() => (state.count++, payload.n * 2)),
    };
  }));
  const cluster = NodeClusterSocket.layer({
    storage: "local",
    shardingConfig: { runnerAddress: Option.some(address) },
  });
  await ManagedRuntime.make(Layer.provide(entities, cluster)).runPromise(
    Effect.void,
  );
  console.log("ready");
}

async function call() {
  // In place of a database that lists the runners.
  const runner = Runner.make({ address, groups: ["default"], weight: 1 });
  const runners = Layer.effectDiscard(
    RunnerStorage.RunnerStorage.use((storage) =>
      storage.register(runner, true)
    ),
  ).pipe(Layer.provideMerge(RunnerStorage.layerMemory));
  const runtime = ManagedRuntime.make(
    NodeClusterSocket.layer({ clientOnly: true, storage: "byo" }).pipe(
      Layer.provide([runners, MessageStorage.layerNoop]),
    ),
  );
  const clientOf = await runtime.runPromise(Doubler.client);
  const clients = Array.from(
    { length: Number(keys) },
    (_, key) => clientOf(`k${key}`),
  );
  const double = async (n) => {
    const answer = await runtime.runPromise(
      clients[n % clients.length].double({ n }),
    );
    if (answer !== n * 2) throw new Error(`${answer} is not 2 * ${n}`);
  };
  await Promise.all(clients.map((_, key) => double(key)));
  console.log("ready");
  for await (const line of createInterface({ input: process.stdin })) {
    console.log(await callRate(double, ...JSON.parse(line)));
  }
}
