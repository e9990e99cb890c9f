/**
 * The code on the site's first screen.
 *
 * @module
 */

export const openingCode = `// On each node. They find each other.
const node = await startNode({ distribution: { cookie } });
node.host("order", order, { store: false });

// From any node, wherever the order runs:
const mine = node.actor("order", crypto.randomUUID());
const { value } = await mine.ask({ type: "place" });
console.log(value); // paying`;
