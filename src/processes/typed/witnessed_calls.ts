/**
 * Shows a node's witness what an actor sends through `nodeOf`.
 *
 * A handle may be kept and used by others. So a call counts only within the actor's own step, or if it is the first one and
 * follows `nodeOf` at once.
 *
 * @module
 */
import type { Home } from "../../api/home.ts";
import type { AnyRef } from "../../otp/mod.ts";
import { stepping } from "../../otp/stray_promises.ts";
import type { Witness } from "../../otp/witness.ts";

const methods = ["send", "ask", "enqueue", "broadcast", "create"];

export function witnessedCalls(
  self: AnyRef,
  home: Home,
  witness: Witness,
): object {
  const during = stepping.ref;
  let isFresh = true;
  void Promise.resolve().then(() => isFresh = false);
  const watched = (handle: object, prefix: string): object =>
    new Proxy(handle as { readonly name: string }, {
      get(plain, key): unknown {
        const member = Reflect.get(plain, key);
        if (typeof member !== "function" || key === "constructor") {
          return member;
        }
        if (!methods.includes(key as string)) return member.bind(plain);
        return (...given: unknown[]): unknown => {
          const isOwn = stepping.ref === self ||
            isFresh && stepping.ref === during;
          isFresh = false;
          const result = member.apply(plain, given), [input, options] = given;
          const event = key === "create" ? { type: key, input } : input;
          if (isOwn) {
            witness.recorder?.sent(self, prefix + plain.name, event, options);
          }
          return result;
        };
      },
    });
  return {
    actor: (name: string, key?: string) => watched(home.actor!(name, key), ""),
    group: (name: string) => watched(home.group!(name), "group "),
  };
}
