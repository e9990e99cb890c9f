/**
 * One site of the trial's application, as a real process. Each line of its input is a call as JSON, which it answers.
 *
 * @module
 */
import { startNode } from "rookery";
import process from "node:process";
import { createInterface } from "node:readline";
import { hostSite } from "./trial/application.ts";

const { site, settings } = JSON.parse(Deno.args[0]!);
const node = await startNode(settings);
hostSite(node, site, {
  service: () => new Promise((resolve) => setTimeout(resolve, 300)),
  pad: () => "",
  beat: () => {},
  arrived: () => {},
  feed: () => () => {},
});
console.log("ready");

for await (const line of createInterface({ input: process.stdin })) {
  const { type, key, event } = JSON.parse(line), actor = node.actor(type, key);
  try {
    if (event) await actor.enqueue(event);
    console.log(JSON.stringify(event ? {} : (await actor.snapshot()).context));
  } catch (error) {
    console.log(JSON.stringify({ error: String(error) }));
  }
}
await node.stop();
