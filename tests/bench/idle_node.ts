/**
 * Does nothing, or runs a node that does nothing: `idle_node.ts [MODULE]`.
 *
 * @module
 */
if (Deno.args[0]) {
  const { startNode } = await import(Deno.args[0]);
  await startNode();
} else setInterval(() => {}, 3_600_000);
console.log("started");
