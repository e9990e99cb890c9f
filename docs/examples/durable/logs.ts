// A chat that appends its messages to one log, and pipes its answer to another.
import { type ByKey, postpone, startNode } from "rookery";
import { append, logOf, MemoryStore } from "rookery/durable";
import assert from "node:assert/strict";
import { fromPromise, setup } from "xstate";

// Stands for the stream of a model.
async function* tokensFor(question: string) {
  yield* ["You said ", question, "."];
}

const chat = setup({
  types: { events: {} as { type: "say"; text: string } },
  actors: {
    think: fromPromise(async ({ self }) => {
      const [latest] = await logOf<string>(self, "messages").read({ last: 1 });
      await logOf(self, "answer").pipe(tokensFor(latest!.value));
    }),
  },
}).createMachine({
  initial: "idle",
  states: {
    idle: {
      on: {
        say: {
          target: "thinking",
          actions: append("messages", ({ event }) => event.text),
        },
      },
    },
    thinking: {
      invoke: { src: "think", onDone: "idle" },
      on: { say: postpone },
    },
  },
});

interface Actors {
  chat: ByKey<typeof chat, unknown, { messages: string; answer: string }>;
}

const durable = { store: new MemoryStore() };
const node = await startNode<Actors>({
  topologies: {}, // one process needs no discovery
  durable,
});
node.host("chat", chat, { logs: { answer: { pipedBy: "think" } } });

const actor = node.actor("chat", "7");
for (const text of ["hello", "goodbye"]) {
  await actor.ask({ type: "say", text });
  let answer = "";
  const tokens = actor.log("answer").follow({ untilEnd: true });
  for await (const { value, isFirst } of tokens) {
    answer = isFirst ? value : answer + value;
  }
  assert.equal(answer, `You said ${text}.`);
}
await node.stop();
