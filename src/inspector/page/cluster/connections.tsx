/**
 * The connections of the node.
 *
 * @module
 */
import type { JSX } from "preact";
import type { ConnectionFacts } from "../../watch/frame.ts";
import { about, look, moment } from "../model.ts";
import { Link } from "../shell/buttons.tsx";
import { factText } from "./connection_words.ts";
import { factsNow } from "./facts_now.ts";
import { selectWithin } from "./selection.ts";
import { idAt } from "../world.ts";

export function Connections(
  { connections }: { readonly connections: readonly ConnectionFacts[] },
): JSX.Element {
  return (
    <div
      class="connections"
      role="region"
      aria-label="Connections"
      tabIndex={0}
    >
      {connections.map((connection) => (
        <Connection key={connection.node} connection={connection} />
      ))}
    </div>
  );
}

function Connection(
  { connection }: { readonly connection: ConnectionFacts },
): JSX.Element {
  const { node, about: facts, path } = connection;
  const id = idAt(
    moment.value,
    path ?? `distribution/connections/pool/${node}`,
  );
  const canLook = about.value?.nodes.some(({ name, isSelf }) =>
    name === node && !isSelf
  );
  return (
    <section class="connection" aria-label={node}>
      <h2 class="mono">{node}</h2>
      <dl>
        {Object.entries(facts).map(([name, value]) => {
          const said = factText(name, value, factsNow.value);
          return (
            <div key={name}>
              <dt>{said.label}</dt>
              <dd>{said.value}</dd>
            </div>
          );
        })}
      </dl>
      <div class="connection-ways">
        {id !== undefined && (
          <Link onClick={() => selectWithin("connections", id)}>
            Its actor here
          </Link>
        )}
        {canLook && <Link onClick={() => look(node)}>Its tree</Link>}
      </div>
    </section>
  );
}
