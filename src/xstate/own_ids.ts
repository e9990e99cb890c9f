/**
 * Gives a spawned actor what it would have as the root of a system: system ids of its own. It finds those of other actors
 * too (`tests/processes/typed/machines_test.ts` checks this).
 *
 * @module
 */
import { Attached } from "./attached.ts";
import type { AnyRef } from "./logic.ts";
import { isLost, logicOf, systemIdOf } from "./system.ts";
import type { OwnIds } from "./system_hooks.ts";
import { nodesOf } from "./machine_nodes.ts";

/** On the system of a tree: the actors in all its views by system id, oldest first. */
const holdersOf = new Attached<Map<string, Set<AnyRef>>>();

/** How many ids an actor remembers of children that have ended. It may make up new ones for ever. */
const FORMER_IDS_MAX = 256;

/** Call it while `self` still has the system of its tree. */
export function ownIds(self: AnyRef): OwnIds {
  const shared = self.system;
  const holders = holdersOf.get(shared) ?? new Map<string, Set<AnyRef>>();
  holdersOf.set(shared, holders);
  const own = new Map<string, AnyRef>();
  let former: Set<string> | undefined;
  const unlist = (id: string, ref: AnyRef): void => {
    const refs = holders.get(id);
    if (refs?.delete(ref) && refs.size === 0) holders.delete(id);
  };
  const get = (id: string): AnyRef | undefined => {
    if (own.has(id)) return own.get(id);
    const other = shared.get(id) ?? holders.get(id)?.values().next().value;
    // While its own child doesn't run, an actor must not mistake another's for it.
    return other && !former?.has(id) && !invokes(self, id) ? other : undefined;
  };
  return {
    get,
    // Lists the actor's own ids, and finds the others too.
    getAll: () =>
      new Proxy(Object.fromEntries(own), {
        get: (all, id) => Reflect.get(all, id) ?? get(id as string),
      }),
    set(id, ref): boolean {
      if (ref === self) return false;
      const holder = own.get(id);
      if (holder && holder !== ref) {
        if (!isLost(holder)) {
          throw new Error(`Actor with system ID '${id}' already exists.`);
        }
        unlist(id, holder);
      }
      own.set(id, ref);
      holders.set(id, (holders.get(id) ?? new Set<AnyRef>()).add(ref));
      return true;
    },
    delete(ref): void {
      const id = systemIdOf(ref);
      // Children that never started don't unregister themselves.
      if (ref === self) own.forEach((child, id) => unlist(id, child));
      else if (id !== undefined && own.get(id) === ref) {
        own.delete(id);
        unlist(id, ref);
        former ??= new Set();
        if (former.size < FORMER_IDS_MAX) former.add(id);
      }
    },
  };
}

/** Whether a state of the actor's machine invokes a child with that system id. */
function invokes(ref: AnyRef, id: string): boolean {
  return nodesOf(logicOf(ref))
    .some(({ invoke }) => invoke.some(({ systemId }) => systemId === id));
}
