/**
 * A replica that knows nothing of durable children: `children_replica.ts SETTINGS`. Each line of its input is a call, as
 * `[type, key, method, ...arguments]`, and it prints how that has ended.
 * It hosts the parents only after the line `boss`.
 *
 * @module
 */
import process from "node:process";
import { createInterface } from "node:readline";
import { startNode } from "rookery";
import { type AnyEventObject, assign, createMachine, sendTo } from "xstate";

export const worker = createMachine({
  context: ({ input }: AnyEventObject) => ({ n: 0, ...input }),
  initial: "adding",
  states: {
    adding: {
      on: {
        add: { actions: assign({ n: ({ context }) => context.n + 1 }) },
        finish: "done",
      },
    },
    done: { type: "final" },
  },
  output: ({ context }: AnyEventObject) => context.n,
} as never);

/** The machine is the same in both releases, so that only the stored format keeps the older one away. */
export const boss = createMachine({
  context: { outputs: [] },
  initial: "idle",
  states: {
    idle: { on: { start: "waiting" } },
    waiting: {
      invoke: {
        id: "child",
        src: "worker",
        input: { n: 40 },
        onDone: {
          target: "idle",
          actions: assign({
            outputs: ({ context, event }) => [...context.outputs, event.output],
          }),
        },
      },
      on: {
        pass: {
          actions: sendTo(
            "child",
            ({ event }) => (event as AnyEventObject).event,
          ),
        },
      },
    },
  },
} as never, { actors: { worker } });

if (import.meta.main) {
  await using node = await startNode(JSON.parse(Deno.args[0]!));
  node.events.subscribe(({ type }) => console.log(type));
  node.host("worker", worker);
  console.log(`ready ${import.meta.resolve("rookery")}`);
  for await (const line of createInterface(process.stdin)) {
    if (line === "boss") {
      node.host("boss", boss);
      continue;
    }
    const [type, key, method, ...given] = JSON.parse(line);
    const actor = node.actor(type, key);
    Reflect.get(actor, method).apply(actor, given).then(
      () => console.log("call succeeded"),
      (error: Error) => console.log(`call failed: ${error.message}`),
    );
  }
}
