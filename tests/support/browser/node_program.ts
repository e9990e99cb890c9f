/**
 * Runs a node in a separate process, so that a browser can inspect it through another node. Takes the settings as JSON,
 * and prints `ready`. With `withActors` among them, it runs `printer` and hosts `room`. With `withLamp`, it runs a machine
 * that this file doesn't export, and that `press` crashes.
 *
 * @module
 */
import { createMachine } from "xstate";
import { startNode } from "../../../mod.ts";

const { withActors, withLamp, ...settings } = JSON.parse(Deno.args[0]!);
const node = await startNode(settings);
if (withActors) {
  node.spawn("printer", createMachine({}));
  node.host("room", createMachine({}), { store: false });
}
if (withLamp) {
  const burnOut = (): never => {
    throw new Error("The bulb is gone");
  };
  node.spawn(
    "lamp",
    createMachine({ id: "lamp", on: { press: { actions: burnOut } } }),
  );
}
Deno.addSignalListener("SIGTERM", async () => {
  await node.stop();
  Deno.exit(0);
});
console.log("ready");
