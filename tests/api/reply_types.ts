/**
 * What the types of `reply` accept and refuse with the option `to`. Nothing here runs: `deno task check` compiles it.
 *
 * @module
 */
import { type Reply, reply } from "rookery";
import { fromPromise, setup } from "xstate";

interface Context {
  word?: Reply<"done">;
  count: Reply<number> | null;
  report: Reply<{ ok: true; tags: ("a" | "b")[]; pair: [number, string] }>;
  nothing?: Reply<void>;
  byName: Record<string, Reply<string>>;
}

setup({
  types: {
    context: {} as Context,
    events: {} as { type: "get"; reply: Reply<"own"> },
  },
  actors: { save: fromPromise(() => Promise.resolve(5)) },
  actions: {
    named: reply(() => "done", { to: ({ context }) => context.word }),
    withParams: reply((_, { name }: { name: string }) => name, {
      to: ({ context }, { name }) => context.byName[name],
    }),
  },
}).createMachine({
  context: {} as Context,
  on: {
    get: {
      actions: [
        reply(() => "own"),
        // @ts-expect-error -- that is the answer to the current event
        reply(() => "own", { to: ({ context }) => context.word }),
      ],
    },
  },
  invoke: {
    src: "save",
    onDone: {
      actions: [
        reply(() => "done", { to: ({ context }) => context.word }),
        reply((_) => "done", { to: ({ context }) => context.word }),
        reply(({ event }) => event.output, {
          to: ({ context }) => context.count,
        }),
        reply(() => {}, { to: ({ context }) => context.nothing }),
        reply(() => Promise.resolve("done"), {
          to: ({ context }) => context.word,
        }),
        reply(() => Promise.reject(new Error()), {
          to: ({ context }) => context.count,
        }),
        reply(() => ({ ok: true, tags: ["a"], pair: [1, "a"] }), {
          to: ({ context }) => context.report,
        }),
        // @ts-expect-error -- another word
        reply(() => "other", { to: ({ context }) => context.word }),
        reply(({ event }) => event.output, {
          // @ts-expect-error -- the output is a number
          to: ({ context }) => context.word,
        }),
        // @ts-expect-error -- fields are missing
        reply(() => ({ ok: true }), { to: ({ context }) => context.report }),
        // @ts-expect-error -- `to` returns no function
        reply(() => 1, { to: () => 5 }),
        // @ts-expect-error -- without `to`, this event has nobody to answer
        reply(({ event }) => event.output),
      ],
    },
  },
});
