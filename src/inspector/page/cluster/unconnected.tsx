/**
 * Says how to connect nodes that were only discovered.
 *
 * @module
 */
import type { JSX } from "preact";
import { moment } from "../model.ts";
import { countOf } from "../words/durations.ts";
import { idAt } from "../world.ts";

export function Unconnected(
  { nodes }: { readonly nodes: readonly string[] },
): JSX.Element {
  // Only a node with a cookie has this actor.
  const hasCookie =
    idAt(moment.value, "distribution/connections") !== undefined;
  return (
    <section class="unconnected" aria-label="How to connect">
      <h2>{countOf(nodes.length, "node")} discovered, but not connected</h2>
      {hasCookie
        ? (
          <p>
            Nodes connect only if they have the same cookie and can reach each
            other's ports. If they stay apart, <code>rookery doctor</code>{" "}
            with the same <code>--cookie</code> finds out why.
          </p>
        )
        : (
          <p>
            Nodes connect only if they share a secret, the cookie. Start each
            node with the same one: <code>--cookie SECRET</code>, or{" "}
            <code>{"distribution: { cookie }"}</code> in a program.
          </p>
        )}
    </section>
  );
}
