/**
 * The machine of the tests with `kill -9`, and the process that hosts it: `durable_kill_node.ts STORE LOG`.
 * It prints `hosting` once it is ready, and `working` whenever one of its actors starts work.
 *
 * @module
 */
import { type ByKey, type Reply, reply, startNode } from "rookery";
import { effectId } from "rookery/durable";
import { assign, fromPromise, raise, setup } from "xstate";

/** Collects ids. For each one, a timer fires. Work that takes a while handles what has arrived since the last time. */
export const collector = setup({
  types: {
    context: {} as {
      ids: readonly number[];
      fired: number;
      /** Number of ids that the work has handled. */
      handled: number;
    },
    events: {} as
      | { type: "add"; id: number; reply: Reply<number> }
      | { type: "timer" },
  },
  actors: {
    handle: fromPromise<number, { first: number; to: number }>(
      async ({ input: { first, to }, self }) => {
        const line = JSON.stringify({ first, id: effectId(self) });
        await Deno.writeTextFile(Deno.args[1]!, `${line}\n`, { append: true });
        console.log("working");
        await new Promise((resolve) => setTimeout(resolve, 300));
        return to;
      },
    ),
  },
  guards: {
    hasMore: ({ context }) => context.handled < context.ids.length,
  },
}).createMachine({
  context: { ids: [], fired: 0, handled: 0 },
  on: {
    add: {
      actions: [
        assign({ ids: ({ context, event }) => [...context.ids, event.id] }),
        raise({ type: "timer" }, { delay: 500 }),
        reply(({ event }) => event.id),
      ],
    },
    timer: {
      actions: assign({ fired: ({ context }) => context.fired + 1 }),
    },
  },
  initial: "idle",
  states: {
    idle: { always: { guard: "hasMore", target: "working" } },
    working: {
      invoke: {
        src: "handle",
        input: ({ context }) => ({
          first: context.ids[context.handled]!,
          to: context.ids.length,
        }),
        onDone: {
          target: "idle",
          actions: assign({ handled: ({ event }) => event.output }),
        },
      },
    },
  },
});

export interface Actors {
  collector: ByKey<typeof collector>;
}

export const settings = { distribution: { cookie: "the cookie of this test" } };

if (import.meta.main) {
  const durable = { store: Deno.args[0]! };
  const node = await startNode<Actors>({ ...settings, durable });
  node.host("collector", collector);
  console.log("hosting");
}
