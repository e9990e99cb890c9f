/**
 * A parent with a child, and the process that starts them and dies: `children_node.ts STORE STEPS`. It creates the parent in a
 * transaction, and kills itself once the store has accepted so many appends.
 *
 * @module
 */
import pg from "pg";
import { type Node, startNode } from "rookery";
import { type Append, fromDurable, PostgresStore } from "rookery/durable";
import {
  type AnyEventObject,
  assign,
  createMachine,
  fromPromise,
  sendTo,
} from "xstate";

const child = createMachine({
  context: ({ input }: AnyEventObject) => input,
  initial: "waiting",
  states: {
    waiting: {
      on: {
        add: {
          target: "working",
          actions: assign({ n: ({ context, event }) => context.n + event.n }),
        },
      },
    },
    working: {
      invoke: { src: fromPromise(() => Promise.resolve()), onDone: "done" },
      exit: sendTo(({ context }) => context.boss, { type: "note" }),
    },
    done: { type: "final" },
  },
  output: ({ context }: AnyEventObject) => context.n,
} as never);

const log = assign({
  log: ({ context, event }) => [...context.log, event.output ?? event.type],
});

const parent = createMachine({
  context: ({ input }: AnyEventObject) => ({ ...input, log: [] }),
  on: { note: { actions: log } },
  initial: "waiting",
  states: {
    waiting: {
      entry: sendTo("child", { type: "add", n: 2 }),
      invoke: {
        id: "child",
        src: "child",
        input: ({ context, self }: AnyEventObject) => ({
          n: context.n,
          boss: self,
        }),
        onDone: { target: "done", actions: log },
      },
    },
    done: { type: "final" },
  },
  output: ({ context }: AnyEventObject) => context.log,
} as never);

/** Each process has types of its own, so that it leaves those of its predecessors alone. */
export function hostFamily(node: Node, steps: number): void {
  const actors = { child: fromDurable(`child${steps}`) };
  node.host(`child${steps}`, child);
  node.host(`parent${steps}`, parent.provide({ actors }), {
    requireCreate: true,
  });
}

export const settings = { topologies: {}, warnings: false };
export const lease_ms = 1_000;

if (import.meta.main) {
  const [url = "", steps] = [Deno.args[0], Number(Deno.args[1])];
  const die = (): void => Deno.kill(Deno.pid, "SIGKILL");
  let left = steps;
  class DyingStore extends PostgresStore {
    override async append(batch: readonly Append[]) {
      const results = await super.append(batch);
      for (
        const { id, status, dueAtMs } of batch.filter((_, at) => results[at])
      ) {
        const isLast = id.startsWith("parent") && status === "done" &&
          dueAtMs === null;
        if (isLast) console.log("finished");
        if (isLast || --left === 0) die();
      }
      return results;
    }
  }
  const store = new DyingStore(url);
  const node = await startNode({ ...settings, durable: { store, lease_ms } });
  hostFamily(node, steps);
  const transaction = new pg.Client(url);
  await transaction.connect();
  await transaction.query("BEGIN");
  const actor = node.actor(`parent${steps}`, "1");
  await actor.create({ n: 40 }, { transaction });
  await transaction.query("COMMIT");
  if (steps === 0) die();
  await actor.result({ timeoutMs: Infinity });
}
