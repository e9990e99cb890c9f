/**
 * Applies settings files to a node that no command has started.
 *
 * @module
 */
import type { HttpSettings, Node } from "../../mod.ts";
import { Reconfiguration } from "../../src/http/reconfiguration.ts";
import { changedKeys } from "../../src/protocol/settings/changes.ts";
import type { Configuration } from "../../src/protocol/settings/configuration.ts";

/** The node takes the settings of HTTP if they have changed, and has no log. */
export function reconfigurationOf(
  node: Node,
  configuration: Configuration,
): Reconfiguration {
  let taken = configuration.http;
  return new Reconfiguration(node, configuration, {
    logging: () => {},
    async http({ http }): Promise<void> {
      if (changedKeys({ http: taken }, { http }).length === 0) return;
      await node.reconfigureHttp(http as HttpSettings);
      taken = http;
    },
  });
}
