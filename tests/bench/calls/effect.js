/**
 * Effect Cluster with its socket runner and default serialization, without encryption or spans. With a database, it keeps its
 * runners there, and each message and reply. States stay in memory, since Effect Cluster stores none.
 *
 * @module
 */
import { databaseUrl, installed, role, takeLoads } from "./process.js";
import { cycles, functions } from "./work.js";

const { layer } = installed("@effect/platform-node/NodeClusterSocket");
const { PgClient } = installed("@effect/sql-pg");
const { Effect, Layer, ManagedRuntime, Option, Redacted, Schema } = installed(
  "effect",
);
const {
  ClusterSchema,
  Entity,
  MessageStorage,
  Runner,
  RunnerAddress,
  RunnerStorage,
} = installed("effect/cluster");
const { Rpc } = installed("effect/rpc");

const address = RunnerAddress.make("127.0.0.1", 6_100);
const database = databaseUrl &&
  PgClient.layer({ url: Redacted.make(databaseUrl) });

const success = Schema.Struct(fieldsOf({ revision: 0, total: 0 }));
const samples = new Map(cycles.order.map(({ type, ...rest }) => [type, rest]));
const rpcs = [...samples].map(([type, sample]) =>
  Rpc.make(type, { payload: fieldsOf(sample), success })
);
const order = Entity.make("order", rpcs)
  .annotate(ClusterSchema.ClientTracingEnabled, false)
  .annotateRpcs(ClusterSchema.Persisted, Boolean(database));

await takeLoads(await (role === "callee" ? host() : connect()));

function fieldsOf(sample) {
  const schemaOf = (value) => {
    if (typeof value === "object") return Schema.Struct(fieldsOf(value));
    return typeof value === "string" ? Schema.String : Schema.Number;
  };
  return mapValues(sample, schemaOf);
}

function mapValues(object, map) {
  const entries = Object.entries(object).map(([key, it]) => [key, map(it)]);
  return Object.fromEntries(entries);
}

async function host() {
  const { context, handlers } = functions.order;
  const entities = order.toLayer(Effect.sync(() => {
    const state = context();
    return mapValues(
      handlers,
      (run) => ({ payload }) => Effect.sync(() => run(state, payload)),
    );
  }));
  const shardingConfig = {
    runnerAddress: Option.some(address),
    entityMaxIdleTime: "1 hour",
  };
  const cluster = database
    ? Layer.provide(layer({ shardingConfig }), database)
    : layer({ storage: "local", shardingConfig });
  await ManagedRuntime.make(Layer.provide(entities, cluster)).runPromise(
    Effect.void,
  );
}

async function connect() {
  // In place of a database that lists the runners.
  const runner = Runner.make({ address, groups: ["default"], weight: 1 });
  const runners = Layer.effectDiscard(
    RunnerStorage.RunnerStorage.use((all) => all.register(runner, true)),
  ).pipe(Layer.provideMerge(RunnerStorage.layerMemory));
  const runtime = ManagedRuntime.make(
    database
      ? Layer.provide(layer({ clientOnly: true }), database)
      : Layer.provide(layer({ clientOnly: true, storage: "byo" }), [
        runners,
        MessageStorage.layerNoop,
      ]),
  );
  const clientOf = await runtime.runPromise(order.client);
  return (_, key) => {
    const client = clientOf(key);
    return ({ type, ...fields }) => runtime.runPromise(client[type](fields));
  };
}
