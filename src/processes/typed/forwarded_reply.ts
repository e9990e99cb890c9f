/**
 * Follows the copy of a request that an actor passes on, as an event or as input, so that its receiver can answer.
 *
 * @module
 */
import {
  type AnyRef,
  inputOf,
  isRunning,
  kindOf,
  onInspection,
} from "../../otp/mod.ts";
import type { CopiedReply } from "../../protocol/messaging/recipient.ts";

/** Finds a copy in `{ type: "work", jobs: [{ ...event }] }`. */
const DEPTH_MAX = 2;

/** Call it during the step that made the copy. Resolves when the receivers have had their chance to read `reply`. */
export async function followCopies(
  ref: AnyRef,
  copied: CopiedReply,
): Promise<void> {
  const promises: AnyRef[] = [];
  const stop = onInspection(ref, ({ type, event, actorRef }) => {
    const isNew = type === "@xstate.actor";
    if (!isNew && type !== "@xstate.event") return;
    const copies = holdersOf(
      copied.reply,
      isNew ? inputOf(actorRef) : event,
      0,
    );
    for (const copy of copies) copied.attachTo(copy);
    if (isNew && copies.length > 0 && kindOf(actorRef) === "promise") {
      promises.push(actorRef);
    }
  });
  // Steps are synchronous, so this one is over afterwards.
  await undefined;
  stop();
  // A promise may read its input at any time.
  for (const promise of promises) {
    if (!isRunning(promise)) continue;
    await new Promise<void>((end) =>
      promise.subscribe({ complete: end, error: () => end() })
    );
  }
}

/** The objects in `value` that have this `reply`. Calls no getter. */
function holdersOf(
  reply: unknown,
  value: unknown,
  depth: number,
): readonly object[] {
  if (typeof value !== "object" || value === null) return [];
  const field = (key: string): PropertyDescriptor | undefined =>
    Object.getOwnPropertyDescriptor(value, key);
  const own = field("reply");
  if (own?.configurable && own.value === reply) return [value];
  if (depth === DEPTH_MAX || ArrayBuffer.isView(value)) return [];
  return Object.keys(value).flatMap((key) =>
    holdersOf(reply, field(key)?.value, depth + 1)
  );
}
