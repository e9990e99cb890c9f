/**
 * Lets the spawned actors of a node that stops finish their work.
 *
 * They give up their names and groups, so that callers choose other actors or wait for a successor. Messages that were
 * sent before a caller learnt of that are still on their way. So each node is asked a question: its answer arrives behind
 * them. Then the node waits until nothing runs, and until other nodes have confirmed the events that it has sent by then.
 *
 * @module
 */
import { ActorError } from "../api/actor_error.ts";
import { Polling } from "../ports/polling.ts";
import { waitUpTo } from "../ports/wait_up_to.ts";
import type { Clock } from "../ports/world.ts";
import { Atom, Tuple } from "../wire/etf/mod.ts";
import type { RunningActors } from "./actors.ts";

/** Resolves when the work is done, or after `limitMs`. Returns undefined if there is nothing to wait for. */
export function drain(
  actors: RunningActors,
  clock: Clock,
  limitMs: number,
): Promise<unknown> | undefined {
  if (limitMs === 0) return undefined;
  const callers = actors.withdraw()
    ? actors.access.registry.connections.up().filter(({ hidden }) => !hidden)
    : [];
  const { messaging } = actors.access, isSending = messaging.watchSent();
  if (callers.length === 0 && !actors.isWorking && !isSending()) {
    return undefined;
  }
  // Counting the work as it comes and goes would slow down every call.
  const polling = new Polling(clock);
  const finish = async (): Promise<void> => {
    const released = actors.access.globalNames?.release();
    if (released) await released;
    await Promise.all(
      callers.map(({ node }) => roundTrip(actors, node, limitMs)),
    );
    actors.handBack();
    await polling.waitWhile(() => actors.isWorking);
    await polling.waitWhile(messaging.watchSent());
  };
  return waitUpTo(finish(), limitMs, clock).finally(() => polling.end());
}

async function roundTrip(
  actors: RunningActors,
  node: string,
  timeoutMs: number,
): Promise<void> {
  const { messaging, registry } = actors.access;
  if (await messaging.roundTrip(node, timeoutMs) !== "foreign") return;
  const ping = new Tuple([new Atom("is_auth"), new Atom(registry.node)]);
  try {
    await actors.actor({ name: "net_kernel", node }).call(ping, { timeoutMs });
  } catch (error) {
    // A node that can't answer sends nothing else either.
    if (!(error instanceof ActorError)) throw error;
  }
}
