/**
 * `rookery problems`: prints a node's current problems.
 *
 * @module
 */
import * as v from "valibot";
import { printable } from "../../protocol/reason.ts";
import {
  addClientCommand,
  answerOf,
  type ClientSetting,
} from "../client/command.ts";
import { printJson } from "../options/json.ts";

const answer = v.object({
  problems: v.array(v.looseObject({
    severity: v.string(),
    subject: v.string(),
    text: v.string(),
    since_ms: v.number(),
    count: v.number(),
    stack: v.optional(v.array(v.string())),
  })),
});

export function addProblems(setting: ClientSetting): void {
  addClientCommand(setting, {
    name: "problems",
    description: "Show what is wrong with a node",
    example: "problems",
    async action(client, _, { json = false }) {
      const { problems } = answerOf(answer, await client.get("/v1/problems"));
      if (json) return printJson(problems);
      if (problems.length === 0) console.log("No known problems");
      for (const { severity, subject, text, stack = [], ...it } of problems) {
        const age = `${it.count}× since ${new Date(it.since_ms).toJSON()}`;
        const lines = [`${severity}: ${subject}: ${text} (${age})`, ...stack];
        console.log(lines.map(printable).join("\n    "));
      }
    },
  });
}
