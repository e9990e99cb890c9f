import { defineOverlay, startNode } from "rookery";

const symmetric_key = "32 random characters, not a word";
const node = await startNode({ overlays: { town: { symmetric_key } } });
const town = defineOverlay<{ type: "hello"; from: string }>("town").via(node);

town.on("hello", ({ from }) => console.log(`hello from ${from}`));
setInterval(() => town.publish({ type: "hello", from: node.name }), 1000);
