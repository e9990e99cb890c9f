/**
 * Applies settings files to a node that no command has started.
 *
 * @module
 */
import type { HttpSettings, Node } from "../../mod.ts";
import { Reconfiguration } from "../../src/http/reconfiguration.ts";
import type { Configuration } from "../../src/protocol/settings/configuration.ts";

/** The node takes the settings of HTTP as they are, and has no log. */
export function reconfigurationOf(
  node: Node,
  configuration: Configuration,
): Reconfiguration {
  return new Reconfiguration(node, configuration, {
    logging: () => {},
    http: ({ http }) => node.reconfigureHttp(http as HttpSettings),
  });
}
