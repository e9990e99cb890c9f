/**
 * The code on the site's first screen.
 *
 * @module
 */

export const openingCode = `// On each node. They find each other.
const distribution = { cookie }; // a shared secret
const node = await startNode({ distribution });
node.host("order", order, { store: false });
// From any node, wherever the order runs:
const mine = node.actor("order", crypto.randomUUID());
const { value } = await mine.ask({ type: "place" });
console.log(value); // paying`;
