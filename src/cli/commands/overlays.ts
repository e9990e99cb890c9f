/**
 * `rookery overlays` and `rookery members <overlay>`: print tables of overlays and of their members.
 *
 * @module
 */
import * as schemas from "../../http/bodies/schemas.ts";
import {
  addClientCommand,
  answerOf,
  type ClientSetting,
} from "../client/command.ts";
import { printJson } from "../options/json.ts";
import { tableLines } from "../table.ts";

export function addOverlayCommands(setting: ClientSetting): void {
  addClientCommand(setting, {
    name: "overlays",
    description: "List a node's overlays",
    example: "overlays",
    async action(client, _args, { json }) {
      const answer = await client.get("/v1/overlays");
      const { overlays } = answerOf(schemas.overlays, answer);
      if (json) return printJson(overlays);
      const columns = [
        ...["name", "kind", "own name", "port", "members", "subscriptions"],
      ];
      const rows = overlays.map((overlay) => [
        ...[overlay.name, overlay.kind, overlay.member_name, overlay.port],
        ...[overlay.members, overlay.subscriptions],
      ]);
      for (const line of tableLines(columns, rows)) console.log(line);
    },
  });
  addClientCommand(setting, {
    name: "members",
    description: "List the members of an overlay",
    example: "members office --url https://web:8080 --user @user.txt",
    shape: (command) => command.argument("<overlay>", "name of the overlay"),
    async action(client, [overlay], { json }) {
      const path = `/v1/overlays/${
        encodeURIComponent(String(overlay))
      }/members`;
      const answer = await client.get(path);
      const { membership } = answerOf(schemas.membership, answer);
      if (json) return printJson(membership);
      const rows = membership.map(({ name, state, ip, port, heartbeat }) => [
        ...[name, state, ip, port],
        // gossiperl's timestamps are in whole seconds.
        new Date(heartbeat * 1_000).toJSON()?.replace(".000Z", "Z"),
      ]);
      const columns = ["name", "state", "address", "port", "last seen"];
      for (const line of tableLines(columns, rows)) console.log(line);
    },
  });
}
