/**
 * Names the actors in recent events.
 *
 * @module
 */
import { isInInternalTree } from "../../xstate/internal.ts";
import { type AnyRef, parentOf } from "../../otp/mod.ts";
import { childText } from "../../protocol/event_types.ts";
import { cut } from "./brief.ts";

/** Longest name of an actor or of an event's type. */
export const nameCharsMax = 128;

export interface Names {
  /** The path of ids, such as `line/conveyor/scale` or `order/42/0.order.paying`. */
  readonly actor: string;
  /** Set if XState has made up an id in that path, such as `order/42/paying`. */
  readonly label: string | undefined;
}

export function namesOf(owner: AnyRef | string): Names {
  if (typeof owner === "string") {
    return { actor: cut(owner, nameCharsMax), label: undefined };
  }
  const line: AnyRef[] = [];
  for (let each: AnyRef | undefined = owner; each; each = parentOf(each)) {
    line.unshift(each);
  }
  // Named actors are below the node's root and its supervisor `actors`. An actor with a key is a root itself.
  const isNamed = line[1]?.id === "actors" && isInInternalTree(owner);
  const path = line.slice(isNamed ? 2 : 0);
  const actor = path.map(({ id }) => id).join("/");
  const label = path.map((it, at) => at > 0 ? childName(it) : it.id).join("/");
  return {
    actor: cut(actor, nameCharsMax),
    label: label === actor ? undefined : cut(label, nameCharsMax),
  };
}

/** Invoked work is named after its state, as in its `done` event. If the machine itself invokes it, its `src` says more. */
function childName({ id, src }: AnyRef & { readonly src?: unknown }): string {
  const hasSource = typeof src === "string" && !src.startsWith("xstate.");
  return hasSource && /^\d\.[^.\d][^.]*$/.test(id) ? src : childText(id);
}
