/**
 * The program whose actors are in the files of this folder: streams that end. It runs on 74dd3755 and later releases.
 *
 * Don't change its machine: that would test a migration of the machine instead of one of Rookery.
 *
 * @module
 */
import { type ByKey, type Node, type NodeEvent, startNode } from "rookery";
import { effectId, logOf } from "rookery/durable";
import { fromPromise, setup } from "xstate";
import { worldAt } from "../bank.ts";

/** Yields the words of the answer. `id` is the effect id of the work. */
export type Answer = (question: string, id: string) => AsyncIterable<unknown>;

let answer: Answer;

const think = {
  src: "think",
  input: ({ event }: { event: { type: string; question?: string } }) =>
    event.question!,
  onDone: "idle",
} as const;

/** A failure parks it after `insist`, but not after `ask`. */
const oracle = setup({
  types: {
    events: {} as
      | { type: "ask" | "insist"; question: string }
      | { type: "hush" },
  },
  actors: {
    think: fromPromise<void, string>(({ self, input }) =>
      logOf(self, "answer").pipe(answer(input, effectId(self)))
    ),
  },
}).createMachine({
  id: "oracle",
  initial: "idle",
  states: {
    idle: { on: { ask: "thinking", insist: "insisting" } },
    thinking: { invoke: { ...think, onError: "idle" }, on: { hush: "idle" } },
    insisting: { invoke: think },
  },
});

export type Temple = Node<
  { oracle: ByKey<typeof oracle, unknown, { answer: unknown }> }
>;

/** Starts a node without a network, whose date is `dateMs` now. Only one may run at a time. */
export async function startTemple(
  store: string,
  dateMs: number,
  answerWith: Answer,
  onEvent: (event: NodeEvent) => void,
): Promise<Temple> {
  answer = answerWith;
  const node: Temple = await startNode(
    { topologies: {}, drain_ms: 0, durable: { store } },
    worldAt(dateMs),
    onEvent,
  );
  node.host("oracle", oracle, {
    work: { think: { attempts: 1 } },
    logs: { answer: { pipedBy: "think" } },
  });
  return node;
}
