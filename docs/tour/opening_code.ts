/**
 * The code on the site's first screen.
 *
 * @module
 */

export const openingCode = `// On each node. All share one cookie and store.
const node = await startNode({
  distribution: { cookie }, durable: { store },
});
node.host("order", order);
// From any node, wherever the order runs:
const mine = node.actor("order", crypto.randomUUID());
await mine.ask({ type: "place" }); // now paying`;
