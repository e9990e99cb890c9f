/**
 * `rookery actors [path]`: prints a node's actors as a tree, once or live.
 *
 * @module
 */
import {
  actorColumns,
  fetchActors,
  treeRows,
  truncatedText,
} from "../watch/actor_rows.ts";
import { addClientCommand, type ClientSetting } from "../client/command.ts";
import type { ClientOptions } from "../client/options.ts";
import { interruption } from "../interruption.ts";
import { printJson } from "../options/json.ts";
import { clientCodes, ClientError } from "../client/rest.ts";
import { withoutStar } from "../printed_names.ts";
import { tableLines } from "../table.ts";
import { displayFor } from "../watch/display.ts";
import { watchActors } from "../watch/actors.ts";

interface ActorsOptions extends ClientOptions {
  readonly watch?: boolean;
}

export function addActors(setting: ClientSetting): void {
  addClientCommand<ActorsOptions>(setting, {
    name: "actors",
    description: "Show a node's actors as a tree",
    example: "actors overlays/office",
    shape: (command) =>
      command
        .argument("[path]", "show only this actor and those below it")
        .option("--watch", "update the tree live, until Ctrl+C"),
    async action(client, [path], { json = false, watch = false }) {
      const under = path === undefined ? undefined : withoutStar(String(path));
      const fetchTree = async () => {
        const tree = await fetchActors(client, under);
        // The inspector names the program's actors without their supervisor.
        return under !== undefined && tree.actors.length === 0
          ? await fetchActors(client, `actors/${under}`)
          : tree;
      };
      const { clock } = setting;
      if (watch) {
        const { origin } = client;
        using interrupted = interruption();
        using display = displayFor({ json, origin, clock });
        const { signal } = interrupted;
        return await watchActors({ fetchTree, display, clock, signal });
      }
      const { actors, truncated } = await fetchTree();
      if (under !== undefined && actors.length === 0) {
        throw new ClientError(`No actor at ${under}`, clientCodes.refused);
      }
      if (json) return printJson(actors);
      const rows = treeRows(actors).map(({ cells }) => cells);
      for (const line of tableLines(actorColumns, rows)) console.log(line);
      if (truncated) console.error(truncatedText);
    },
  });
}
