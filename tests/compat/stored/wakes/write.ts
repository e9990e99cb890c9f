/**
 * Fills an empty store through two nodes, and exits without stopping the second. See ../../README.md.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { crashedAtMs, minuteMs } from "../bank.ts";
import { farBoxes, nearBoxes, startPost, types } from "./post.ts";

for (const [at, type] of types.entries()) {
  const node = await startPost(
    Deno.args[0]!,
    type,
    crashedAtMs + at * minuteMs,
    () => new Promise(() => {}),
  );
  const clerk = (key: string) => node.actor(type, key);
  for (const event of ["nap", "sleep", "sort", "ignored"] as const) {
    await clerk(event).ask({ type: event });
  }
  for (const sender of ["kept", "deleted"]) {
    for (const to of [...nearBoxes, ...farBoxes]) {
      for (const letter of ["first", "second"]) {
        const key = `${type} ${sender}`;
        await clerk(sender).ask({ type: "post", to, key, letter });
      }
    }
  }
  for (const box of nearBoxes) {
    await node.actor(box, type).ask(
      { type: "put", letter: "once" },
      { id: "request" },
    );
  }
  await clerk("deleted").delete();
  await sleep(2_000);
  if (type === "stopped") await node.stop();
}
console.log("{}");
Deno.exit();
