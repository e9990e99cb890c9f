/**
 * Patches the mailbox of an actor, so that its steps run in the right async context. Only a node needs this, so `rookery/otp` doesn't
 * import it.
 *
 * @module
 */
import type { Logic } from "./logic.ts";
import type { WithMailbox } from "./mailbox.ts";

/** Returns the logic such that `around` wraps the steps for events whose type starts with `prefix`, and their effects. */
export function steppingWithin(
  around: (step: () => void) => void,
  logic: Logic,
  prefix = "",
): Logic {
  return Object.assign(Object.create(logic), {
    start(snapshot: unknown, scope: { readonly self: WithMailbox }): void {
      const mailbox = scope.self.mailbox!, { _process: process } = mailbox;
      mailbox._process = (event) =>
        event.type.startsWith(prefix)
          ? around(() => process(event))
          : process(event);
      Object(logic).start?.(snapshot, scope);
    },
  });
}
