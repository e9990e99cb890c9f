/**
 * The code on the site's first screen.
 *
 * @module
 */

export const openingCode = `// On each node. They find each other.
const node = await startNode({ distribution: { cookie } });
node.host("order", order, { store: false });

// From any node, wherever order 7 runs:
const seven = node.actor("order", "7");
const { value } = await seven.ask({ type: "place" });
console.log(value); // paying`;
