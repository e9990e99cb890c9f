/**
 * `bun --hot` evaluates Rookery again after each change, while the program keeps its node.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { WithLogs } from "../../src/api/durable_logs.ts";
import { cpSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { type AnyEventObject, assign, createMachine, sendTo } from "xstate";
import { Fleet } from "./fleet.ts";

Deno.test("a node runs machines that use another copy of Rookery", async () => {
  using stack = new DisposableStack();
  const folder = Deno.makeTempDirSync();
  stack.defer(() => Deno.removeSync(folder, { recursive: true }));
  cpSync(new URL("../../src", import.meta.url), folder, {
    recursive: true,
    filter: (path) => !/src.(npm|inspector|cli)$/.test(path),
  });
  const load = (path: string) =>
    import(pathToFileURL(`${folder}/${path}`).href);
  const { append, effectId, fromDurable, fromSteps, now, refTo } = await load(
    "durable/mod.ts",
  );
  const { ActorError } = await load("api/actor_error.ts");
  const { actorOf } = await load("processes/typed/own_handles.ts");

  const fleet = new Fleet(), ids: string[] = [];
  const { node, clock } = await fleet.start();
  let runs = 0, attempts = 0;
  const work = fromSteps(async ({ self, step }: AnyEventObject) => {
    ids.push(effectId(self));
    await step("once", () => void runs++);
    await step("flaky", () => assert(++attempts > 1));
    assert(ids.length > 1);
  });
  node.host("child", createMachine({ type: "final", output: 42 }));
  node.host(
    "parent",
    createMachine({
      context: () => ({ atMs: now() }),
      entry: [
        append("log", "entry"),
        sendTo(refTo("counter", "1"), { type: "add" }),
      ],
      initial: "working",
      states: {
        working: { invoke: { src: "work", onDone: "waiting" } },
        waiting: {
          invoke: {
            src: fromDurable("child"),
            onDone: {
              target: "done",
              actions: assign(({ event, self }) => ({
                output: event.output,
                name: actorOf(self).name,
              })),
            },
          },
        },
        done: { type: "final" },
      },
      output: ({ context }: AnyEventObject) => context,
    } as never, { actors: { work } }),
    { work: { work: { attempts: 3 } } },
  );
  const parent = node.actor("parent", "1"), atMs = Math.floor(clock.wallMs());
  await fleet.sim.settle(parent.create());
  await fleet.pass(60_000);
  assert.deepEqual(await fleet.sim.settle(parent.result()), {
    atMs,
    output: 42,
    name: "parent/1",
  });
  assert.deepEqual([runs, attempts, ids], [1, 2, [ids[0], ids[0]]]);
  const counter = await fleet.sim.settle(node.actor("counter", "1").snapshot());
  assert.equal(counter.context.n, 1);
  const logged = parent as unknown as WithLogs<{ log: unknown }>;
  assert.equal((await fleet.sim.settle(logged.log("log").read())).length, 1);

  const error = await fleet.sim.settle(parent.ask({ type: "late" })).catch((
    error,
  ) => error);
  assert(error instanceof ActorError);
  assert(!(error instanceof class extends ActorError {}));
  assert(!(new Error() instanceof ActorError));
});
