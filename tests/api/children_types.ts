/**
 * What the types of durable children, `refTo` and `create` accept and refuse. Nothing here runs: `deno task check` compiles it.
 *
 * @module
 */
import type { ByKey, Node } from "rookery";
import { type EnqueueOptions, fromDurable, refTo } from "rookery/durable";
import { assign, enqueueActions, fromPromise, sendTo, setup } from "xstate";

const input = { topic: "rooks", owner: "ada" };

export const researcher = setup({
  types: {
    input: {} as typeof input,
    context: {} as typeof input,
    events: {} as { type: "hint"; text: string },
    output: {} as { pages: number },
  },
}).createMachine({
  context: ({ input }) => input,
  // `inbox` names this machine too. The compiler needs nothing from a function that returns nothing, and checks it later.
  entry: enqueueActions(({ context, enqueue }) => {
    const to = refTo<typeof inbox>("inbox", context.owner);
    enqueue.sendTo(to, { type: "touch" });
    // @ts-expect-error: no such event
    enqueue.sendTo(to, { type: "tuch" });
  }),
  output: { pages: 1 },
});

const parent = setup({
  types: {
    context: {} as { pages: number },
    events: {} as { type: "touch" },
  },
  actors: {
    research: fromDurable<typeof researcher>("researcher"),
    untyped: fromDurable("other"),
  },
});
const context = { pages: 0 };

export const inbox = parent.createMachine({
  context,
  invoke: [{
    src: "research",
    input,
    onDone: { actions: assign({ pages: ({ event }) => event.output.pages }) },
  }, {
    src: "untyped",
    input: 1,
    onDone: { actions: assign({ pages: ({ event }) => event.output.any }) },
  }],
});

export const visitor = setup({ types: { context: input } }).createMachine({
  context: input,
  entry: [
    sendTo(({ context }) => refTo<typeof inbox>("inbox", context.owner), {
      type: "touch",
    }),
    // @ts-expect-error: no such event
    sendTo(refTo<typeof inbox>("inbox", "ada"), { type: "tuch" }),
    sendTo(refTo("other", "ada"), { type: "anything" }),
  ],
});

export function children() {
  // @ts-expect-error: the input is missing
  parent.createMachine({ context, invoke: { src: "research" } });
  // @ts-expect-error: the input has no owner
  parent.createMachine({ context, invoke: { src: "research", input: {} } });
  parent.createMachine({
    context: ({ spawn }) => {
      const child = spawn("research", { input });
      child.send({ type: "hint", text: "nests" });
      // @ts-expect-error: the text is missing
      child.send({ type: "hint" });
      // @ts-expect-error: the context is in the child's own state
      child.getSnapshot().context;
      return context;
    },
    invoke: {
      src: "research",
      input,
      // @ts-expect-error: the output has `pages`
      onDone: { actions: ({ event }) => event.output.page },
    },
  });
}

export function replacements() {
  inbox.provide({ actors: { research: researcher } });
  inbox.provide({
    actors: { research: fromPromise(() => Promise.resolve({ pages: 1 })) },
  });
  inbox.provide({
    // @ts-expect-error: its output is another one
    actors: { research: fromPromise(() => Promise.resolve(1)) },
  });
  // @ts-expect-error: it has no such output
  inbox.provide({ actors: { research: visitor } });
}

export async function creations(
  node: Node<{ researcher: ByKey<typeof researcher> }>,
  transaction: NonNullable<EnqueueOptions["transaction"]>,
) {
  const actor = node.actor("researcher", "1");
  await actor.create(input, { transaction });
  (await actor.create(input, { timeoutMs: 1 })).existed satisfies boolean;
  // @ts-expect-error: nobody knows that before the commit
  (await actor.create(input, { transaction })).existed;
  // @ts-expect-error: the input has no owner
  await actor.create({ topic: "rooks" }, { transaction });
  // @ts-expect-error: only `create` and `enqueue` join a transaction
  await actor.ask({ type: "hint", text: "" }, { transaction });
}
