/**
 * Hosts a function with three steps that prints what it does. Run as a program with the URL of a store, it starts one actor
 * for each point of the function, and each stays at its point for ever.
 *
 * @module
 */
import { type Node, startNode } from "rookery";
import { fromSteps, logOf } from "rookery/durable";

export const names = ["a", "b", "c"];
export const points = [
  ...names.flatMap((name) => [`before ${name}`, `in ${name}`]),
  "end",
];

export function hostShip(
  node: Node,
  print: (line: string) => void,
  pass: (key: string, point: string) => unknown,
): void {
  const ship = fromSteps<string[], string>(async ({ input, step, self }) => {
    const results = [];
    for (const name of names) {
      await pass(input, `before ${name}`);
      results.push(
        await step(name, async ({ id }) => {
          print(`${input},${name},${id}`);
          await logOf(self, "progress").pipe([name]);
          await pass(input, `in ${name}`);
          return id;
        }),
      );
    }
    await pass(input, "end");
    return results;
  });
  node.host("ship", ship);
}

if (import.meta.main) {
  const durable = { store: Deno.args[0]!, lease_ms: 60_000 };
  const node = await startNode({ topologies: {}, durable });
  let arrived = 0;
  hostShip(node, console.log, (key, point) => {
    if (key !== point) return;
    if (++arrived === points.length) Deno.kill(Deno.pid, "SIGKILL");
    return new Promise(() => {});
  });
  await Promise.all(points.map((key) => node.actor("ship", key).create(key)));
}
