/**
 * How a finished actor answers a request: with a `reply` that is the only action of a transition in its final state's own `on`.
 *
 * XState takes no step after the end, so this calls the function of the `reply`, and nothing else. The `on` of an ancestor
 * doesn't count, since it was written for an actor that runs.
 *
 * @module
 */
import type { AnyMachineSnapshot, AnyStateNode } from "xstate";
import { isBugInReply } from "../../api/failures.ts";
import { asHost } from "../../xstate/host_context.ts";
import type { Transition } from "../../xstate/machine_nodes.ts";
import type { AnyEvent } from "../../xstate/private_types.ts";
import { abandon } from "../../xstate/rejections.ts";
import { takeRefusal } from "../../xstate/reply_hooks.ts";
import { onClock } from "../../statecharts/now.ts";
import { failure, type Outcome } from "../format/message.ts";
import type { LoadedActor } from "./loaded_actor.ts";
import { replyOf } from "./replies.ts";

/** XState's types hide this method, which selects the transitions of one state. */
interface FinalState {
  next(
    snapshot: AnyMachineSnapshot,
    event: AnyEvent,
  ): readonly Transition[] | undefined;
}

/** Undefined if the actor isn't done, or its final state has no such transition for the event. */
export function finalReply(
  actor: LoadedActor,
  event: AnyEvent,
): Outcome | undefined {
  const { heldIfAny: held, host } = actor;
  if (!held || actor.snapshot.status !== "done") return undefined;
  const self = held.members.get(0)!;
  const ask = (): Outcome | undefined => {
    const found = answerOf(actor.snapshot, event, self);
    if (!found) return undefined;
    if (!(found.answer instanceof Promise)) {
      return replyOf(found.answer, event.type, host);
    }
    abandon(found.answer);
    throw new TypeError(
      `A final state cannot answer ${event.type} with a promise`,
    );
  };
  try {
    return asHost(self, () => onClock(host, ask));
  } catch (error) {
    if (isBugInReply(error)) host.report(error);
    takeRefusal(error);
    return failure("error", error, host.references);
  }
}

function answerOf(
  snapshot: AnyMachineSnapshot,
  event: AnyEvent,
  self: object,
): { readonly answer: unknown } | undefined {
  const { machine, context } = snapshot;
  for (const state of finalStates(machine.root, snapshot.value)) {
    const [transition] = state.next(snapshot, event) ?? [];
    if (!transition) continue;
    const [only, other] = transition.actions;
    const { type = only, params } = Object(typeof only === "object" && only);
    const action = Object(
      typeof only === "function" ? only : machine.implementations.actions[type],
    );
    if (transition.target || other || action.type !== "reply") continue;
    if (action.isLate) continue;
    const args = { context, event, self, system: Object(self).system };
    const given = typeof params === "function" ? params(args) : params;
    return action.resolve(undefined, snapshot, args, given)[1];
  }
}

/** A parallel machine ends in several. */
function finalStates(node: AnyStateNode, value: unknown): FinalState[] {
  if (node.type === "final") return [node as unknown as FinalState];
  const inner = typeof value === "string" ? { [value]: {} } : Object(value);
  return Object.entries(inner).flatMap(([key, below]) =>
    finalStates(node.states[key]!, below)
  );
}
