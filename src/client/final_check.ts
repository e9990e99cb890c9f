/**
 * A finished actor has no subscription that would bring the view of a new role, so its view is compared after a break,
 * and after `reauthorize`.
 *
 * @module
 */
import type { Wanted } from "../protocol/served.ts";
import type { Connection } from "./connection.ts";
import { mayPass } from "./error.ts";
import { shared } from "./shared_parts.ts";
import { isFinal } from "./snapshot.ts";
import type { Topic } from "./stream.ts";

/** Returns a topic that ends with its first answer. The actor keeps its view if that is the same, or if it was deleted. */
export function finalCheckOf(
  actor: Topic,
  target: Wanted,
  connection: Connection,
): Topic {
  const end = (isOutdated: boolean): void => {
    actor.mayHaveOldRole = false;
    if (isOutdated && !connection.topics.has(actor)) actor.forget();
    connection.remove(check);
  };
  const check: Topic = {
    wanted(): Wanted {
      const { isDurable, version } = actor.view!;
      return isDurable ? target : { ...target, finishedIn: version?.[0] };
    },
    update({ snapshot }): void {
      const { data, isDurable } = actor.view!;
      // A deleted durable actor shows its initial state.
      const isDeleted = isDurable && !isFinal(snapshot);
      end(!isDeleted && shared(data, snapshot) !== data);
    },
    fail(error): void {
      if (!mayPass(error)) end(error.code === "forbidden");
    },
    forget(): void {},
  };
  return check;
}
