/**
 * Runs a node in a separate process, so that a browser can inspect it through another node. Takes the settings as JSON,
 * and prints `ready`. With `withActors` among them, it runs `printer` and hosts `room`.
 *
 * @module
 */
import { createMachine } from "xstate";
import { startNode } from "../../../mod.ts";

const { withActors, ...settings } = JSON.parse(Deno.args[0]!);
const node = await startNode(settings);
if (withActors) {
  node.spawn("printer", createMachine({}));
  node.host("room", createMachine({}), { store: false });
}
Deno.addSignalListener("SIGTERM", async () => {
  await node.stop();
  Deno.exit(0);
});
console.log("ready");
