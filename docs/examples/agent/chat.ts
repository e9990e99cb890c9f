/**
 * A conversation with a support agent. The machine decides what happens next. The transcript and the tokens of the current
 * answer are logs, so the state stays small however long the conversation gets.
 *
 * @module
 */
import { append, effectId, fromDurable, logOf } from "rookery/durable";
import { assign, fromPromise, setup } from "xstate";
import { type Call, type Message, type Reply, reply } from "./model.ts";
import type { researcher } from "./researcher.ts";

const think = fromPromise<Reply>(async ({ self, signal }) => {
  const recent = await logOf<Message>(self, "messages").read({ last: 40 });
  const { pieces, result } = reply(recent.map(({ value }) => value), signal);
  await logOf(self, "answer").pipe(pieces);
  return await result();
});

/** Returns what the user has seen of an answer that was stopped. */
const recall = fromPromise<string>(async ({ self }) => {
  const tokens = await logOf<string>(self, "answer").read();
  return tokens.map(({ value }) => value).join("");
});

const refund = fromPromise<void, Call>(({ input, self }) => {
  // A real shop passes the id to its bank as an idempotency key, since this runs again after a crash.
  console.log("Refunded", input.input, "with the id", effectId(self));
  return Promise.resolve();
});

const research = fromDurable<typeof researcher>("researcher");

export const chat = setup({
  types: {
    context: {} as { call?: Call | undefined },
    events: {} as
      | { type: "say"; text: string }
      | { type: "stop" }
      | { type: "approve" }
      | { type: "reject" },
  },
  actors: { think, recall, refund, research },
  actions: {
    record: append("messages", (_, message: Message) => message),
    report: append("messages", ({ context }, text: string): Message => ({
      role: "tool",
      call: context.call!,
      text,
    })),
  },
}).createMachine({
  id: "chat",
  context: {},
  initial: "idle",
  states: {
    idle: {
      on: {
        say: {
          target: "thinking",
          actions: {
            type: "record",
            params: ({ event }) => ({ role: "user", text: event.text }),
          },
        },
      },
    },
    thinking: {
      invoke: {
        src: "think",
        onDone: {
          target: "choosing",
          actions: [
            assign(({ event }) => ({ call: event.output.call })),
            {
              type: "record",
              params: ({ event }) => ({
                role: "assistant",
                text: event.output.text,
              }),
            },
          ],
        },
        onError: "failed",
      },
      on: { stop: "stopping" },
    },
    choosing: {
      always: [
        {
          guard: ({ context }) => context.call?.tool === "refund",
          target: "approving",
        },
        {
          guard: ({ context }) => context.call?.tool === "research",
          target: "researching",
        },
        { target: "idle" },
      ],
    },
    researching: {
      // Leaving this state deletes the researcher, on whichever replica it runs.
      invoke: {
        src: "research",
        input: ({ context }) => context.call!.input as { question: string },
        onDone: {
          target: "thinking",
          actions: { type: "report", params: ({ event }) => event.output },
        },
        onError: "failed",
      },
      on: { stop: "stopped" },
    },
    approving: {
      on: {
        approve: "refunding",
        reject: {
          target: "thinking",
          actions: { type: "report", params: "The refund was declined." },
        },
      },
      after: {
        86_400_000: {
          target: "thinking",
          actions: { type: "report", params: "Nobody decided within a day." },
        },
      },
    },
    refunding: {
      invoke: {
        src: "refund",
        input: ({ context }) => context.call!,
        onDone: {
          target: "thinking",
          actions: { type: "report", params: "The refund was paid." },
        },
      },
    },
    stopping: {
      invoke: {
        src: "recall",
        onDone: {
          target: "stopped",
          actions: {
            type: "record",
            params: ({ event }) => ({ role: "assistant", text: event.output }),
          },
        },
      },
    },
    stopped: {
      entry: { type: "record", params: { role: "note", text: "Stopped" } },
      always: "idle",
    },
    failed: {
      entry: [
        ({ event }) => console.error(event),
        {
          type: "record",
          params: { role: "note", text: "The model failed. Please try again." },
        },
      ],
      always: "idle",
    },
  },
});
