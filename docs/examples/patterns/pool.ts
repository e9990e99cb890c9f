/**
 * A pool that lends each of its items to one holder, and gets it back when that holder ends or loses its node.
 *
 *     node.spawn("pool", pool, { input: ["gpu 1", "gpu 2"] });
 *     await withItem(node.actor("pool"), (item, signal) => render(item, signal));
 *
 * @module
 */
import { type ActorHandle, postpone, type Reply, reply } from "rookery";
import { enqueueActions, type EventObject, fromCallback, setup } from "xstate";

/** The pool never answers `hold`. The request stays open for as long as its caller wants the item. */
type Hold = { type: "hold"; holder: string; reply: Reply<never> };
type Which = { type: "which"; holder: string; reply: Reply<string> };
type Down = { type: "down"; holder: string };

/** Sends `down` once the caller of a `hold` no longer waits. */
const monitor = fromCallback<EventObject, Omit<Hold, "type">>(
  ({ input: { holder, reply: { signal } }, sendBack }) => {
    const down = () => sendBack({ type: "down", holder });
    if (signal?.aborted) down();
    signal?.addEventListener("abort", down);
    return () => signal?.removeEventListener("abort", down);
  },
);

export const pool = setup({
  types: {
    input: {} as string[],
    context: {} as { free: string[]; lent: Record<string, string> },
    events: {} as Hold | Which | Down,
  },
  actors: { monitor },
}).createMachine({
  context: ({ input }) => ({ free: input, lent: {} }),
  on: {
    hold: [{
      guard: ({ context }) => context.free.length > 0,
      actions: enqueueActions(({ context, event, enqueue }) => {
        const { holder, reply } = event, [item, ...free] = context.free;
        enqueue.assign({ free, lent: { ...context.lent, [holder]: item! } });
        enqueue.spawnChild("monitor", { id: holder, input: { holder, reply } });
      }),
    }, postpone],
    which: [{
      guard: ({ context, event }) => event.holder in context.lent,
      actions: reply(({ context, event }) => context.lent[event.holder]!),
    }, postpone],
    down: {
      actions: enqueueActions(({ context, event, enqueue }) => {
        const { [event.holder]: item, ...lent } = context.lent;
        enqueue.assign({ free: [...context.free, item!], lent });
        enqueue.stopChild(event.holder);
      }),
    },
  },
});

/** Waits up to 5 s for an item, and runs `use` with it. The signal aborts if the pool crashes or becomes unreachable. */
export async function withItem<Result>(
  lender: Pick<ActorHandle<Hold | Which | Down>, "ask">,
  use: (item: string, signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const holder = crypto.randomUUID();
  const end = new AbortController(), { signal } = end;
  lender.ask({ type: "hold", holder }, { timeoutMs: Infinity, signal })
    .catch((error) => end.abort(error));
  try {
    const item = await lender.ask({ type: "which", holder }, { signal });
    return await use(item, signal);
  } finally {
    end.abort();
  }
}
