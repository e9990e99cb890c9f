/**
 * `rookery call <actor> [request]`: calls an actor as Erlang's `gen_server:call` does.
 *
 * @module
 */
import { actorReply } from "../../http/bodies/schemas.ts";
import { printable } from "../../protocol/general/reason.ts";
import {
  addClientCommand,
  answerOf,
  type ClientSetting,
} from "../client/command.ts";
import { jsonArgument } from "../json_input.ts";
import { printJson } from "../options/json.ts";
import { shellWord } from "../shell_word.ts";

export function addCall(setting: ClientSetting): void {
  addClientCommand(setting, {
    name: "call",
    summary: "Call an actor as GenServer.call does",
    description:
      "Call an actor as GenServer.call does, and print the reply as an Erlang term, or as JSON with --json.",
    example: `call counter ${shellWord('{"add": 1}')}`,
    shape: (command) =>
      command
        .argument(
          "<actor>",
          "name of the actor, or name@node if it runs on another node",
        )
        .argument("[request]", "request as JSON; @FILE or - (default: null)"),
    async action(client, [actor, argument = "null"], { json }) {
      const request = await jsonArgument(String(argument), "the request");
      const path = `/v1/actors/${encodeURIComponent(String(actor))}/call`;
      const answer = await client.post(path, request);
      const { reply, term } = answerOf(actorReply, answer);
      if (json) printJson(reply);
      else console.log(printable(term));
    },
  });
}
