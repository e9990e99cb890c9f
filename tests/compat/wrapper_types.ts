/** Wrappers that compile with 0.6.0, where every overlay has a port. `deno task check` checks this file. */
import { connectOverlay, type NodeSettings, startNode } from "rookery";

export const starters: (typeof startNode)[] = [
  (settings, world) => startNode({ ...settings, name: "a" }, world),
  (settings?: NodeSettings) => startNode(settings),
  (...args: Parameters<typeof startNode>) => startNode(...args),
];

export const connectors: (typeof connectOverlay)[] = [
  (settings, world) => connectOverlay({ ...settings, member_name: "a" }, world),
  (...args: Parameters<typeof connectOverlay>) => connectOverlay(...args),
];

export const mistakes = () => [
  // @ts-expect-error: a misspelt setting
  startNode({ overlays: { town: { symmetric_key: "key", prt: 1 } } }),
  // @ts-expect-error: a misspelt setting
  connectOverlay({ overlay: "town", symmetric_key: "key", prt: 1 }),
];
