/**
 * Live lists as actors, so that subscriptions, `serve` and the client need nothing of their own for them.
 *
 * @module
 */
import { assign, fromCallback, setup } from "xstate";
import type { AnyHostOptions } from "../api/durable.ts";
import { homeOf, listMachines } from "../api/home.ts";
import type {
  ListMachine,
  LiveList,
  LiveListOptions,
  OptionsOf,
} from "../api/live_lists.ts";
import type { EntryOr, TypeName } from "../api/register.ts";
import { asHost } from "../xstate/host_context.ts";
import { shown } from "./format/term.ts";
import { type ListSource, SLOW, watchList } from "./host/live_lists.ts";

/** A list keeps so many rows in memory, and a quarter more. */
const COUNT_MAX = 100_000;

interface Listed {
  readonly type: "rookery.listed";
  readonly change: Partial<LiveList>;
}

/**
 * Returns a machine whose context has the current result of `node.list(type, optionsOf(key))`, for durable and saved actors.
 * Host it with `store: false`, and with `idleMs` or `singleton`, on nodes that have the store. All viewers of a key share one
 * list, and a change that any replica stores shows within a second.
 *
 * Its state is `loading`, and then `live`. While the list can't be read, or the store takes over 2 s to answer, it is `stale`:
 * it keeps its rows, `error` has the reason, and the node tries again. A list starts as `loading` without rows, also after its
 * node has died. So subscribe to it; for one answer, call `node.list`.
 *
 * - Each key costs one query when it opens. After that, the node reads only the actors that change, once for all lists. If
 *   pages choose the keys, restrict those in `authorize`.
 * - The compiler checks the options if you extend `Register`, or write `fromList<Actors["order"]>(…)`.
 * - The rows have all fields of the type's `index`. Leave private ones out in the `view` of `serve`.
 * - While `optionsOf` throws, or `node.list` would reject its options, the list is `stale`.
 * - If a machine invokes a list, the `id` of that `invoke` is the list's key.
 */
export function fromList<
  Entry = unknown,
  Name extends TypeName = TypeName,
  Field extends PropertyKey = never,
  // Written in place, this would read all entries of `Register`, and make the type of a list among them circular.
  Chosen = EntryOr<Entry, Name>,
>(
  type: Name,
  optionsOf: OptionsOf<Chosen, Field>,
): ListMachine<NoInfer<Chosen>> {
  if (typeof type !== "string" || typeof optionsOf !== "function") {
    throw new TypeError(
      'fromList needs a type and a function of the key, as in fromList("order", (key) => ({ where: { shop: key } }))',
    );
  }
  const rows = fromCallback<Listed, string>(({ self, input, sendBack }) => {
    const read = (): LiveListOptions => optionsOf(input) as LiveListOptions;
    let options: LiveListOptions | undefined;
    return watchList(
      sourceOf(self),
      type,
      () => options ??= checked(asHost(self, read)),
      (change) => sendBack({ type: "rookery.listed", change }),
    );
  });
  const machine = setup({
    types: { context: {} as LiveList, events: {} as Listed },
    actors: { rows },
    guards: {
      isRead: ({ event }) => event.change.error === undefined,
      isSlow: ({ event: { change } }) =>
        change.error === SLOW && !change.actors,
    },
    actions: { take: assign(({ event }) => event.change) },
  }).createMachine({
    id: "list",
    context: { actors: [], count: undefined, error: undefined },
    invoke: {
      id: "rows",
      src: "rows",
      input: ({ self: { id } }) => id.slice(id.indexOf("/") + 1),
    },
    on: {
      "rookery.listed": [
        { guard: "isRead", target: ".live", actions: "take" },
        { target: ".stale", actions: "take" },
      ],
    },
    initial: "loading",
    states: {
      loading: {
        description: "Waits for its first rows.",
        on: { "rookery.listed": { guard: "isSlow" } },
      },
      live: { description: "Has the current rows." },
      stale: { description: "Can't be read, and keeps its last rows." },
    },
  });
  listMachines.set(machine.config, checkHosting);
  return machine as never;
}

function sourceOf(owner: object): ListSource {
  const source = homeOf(owner, "a list").listSource!() as ListSource;
  source.lists.requireOwnStore();
  return source;
}

function checkHosting(
  name: string,
  { store, idleMs = Infinity, singleton }: AnyHostOptions,
  clock: object,
): void {
  if (store !== false || idleMs === Infinity && singleton === undefined) {
    throw new TypeError(
      `Cannot host ${name}: fromList needs store: false, and idleMs or singleton, as in { store: false, idleMs: 10_000 }. Without idleMs, each list that was ever opened would stay up to date`,
    );
  }
  sourceOf(clock);
}

/** `Lists.search` checks the other options. */
function checked(options: LiveListOptions): LiveListOptions {
  if (Object.prototype.toString.call(options) !== "[object Object]") {
    throw new TypeError(
      `The function of fromList must return options, not ${shown(options)}`,
    );
  }
  const { countMax = 1, after, fields } = options as Record<string, number>;
  if (after !== undefined || fields !== undefined) {
    throw new TypeError(
      "fromList takes neither after nor fields. It has the first page, with fields",
    );
  }
  if (!Number.isInteger(countMax) || countMax < 1 || countMax > COUNT_MAX) {
    throw new RangeError(
      `countMax must be a whole number from 1 to ${COUNT_MAX}, not ${
        shown(countMax)
      }`,
    );
  }
  return options;
}
