/**
 * `rookery top <type>`: prints the busiest and the largest keys of a type in the whole cluster.
 *
 * @module
 */
import * as v from "valibot";
import { printable } from "../../protocol/general/reason.ts";
import {
  addClientCommand,
  answerOf,
  type ClientSetting,
} from "../client/command.ts";
import { clientCodes, ClientError } from "../client/rest.ts";
import { printJson } from "../options/json.ts";
import { tableLines } from "../table.ts";

const keys = v.array(v.object({
  id: v.string(),
  rate: v.number(),
  size: v.number(),
  node: v.optional(v.string()),
}));

const topKeys = v.nullable(
  v.object({ busiest: keys, largest: keys, problems: v.array(v.string()) }),
);

export function addTop(setting: ClientSetting): void {
  addClientCommand(setting, {
    name: "top",
    description: "Show the busiest and the largest keys of a type",
    example: "top room",
    shape: (command) => command.argument("<type>", "a hosted type"),
    async action(client, [type], { json }) {
      const answer = await client.post("/inspector/durable", {
        what: "top",
        type,
      });
      const top = answerOf(topKeys, answer);
      if (!top) {
        const message = printable(`No connected node hosts ${type}`);
        throw new ClientError(message, clientCodes.refused);
      }
      if (json) return printJson(top);
      const tables = (["busiest", "largest"] as const).map((list) =>
        tableLines(
          [list, "steps/s", "size", "node"],
          top[list].map((
            { id, rate, size, node },
          ) => [id, rate.toFixed(1), size, node]),
        ).join("\n")
      );
      console.log(tables.join("\n\n"));
      for (const text of top.problems) {
        console.error(`warning: ${printable(text)}`);
      }
    },
  });
}
