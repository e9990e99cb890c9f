/** Wrappers that compile with 0.6.0, where every overlay has a port, or with 0.7.0. `deno task check` checks this file. */
import {
  connectOverlay,
  type NodeSettings,
  type NodeSettingsInput,
  type Overlays,
  type OverlaySettingsInput,
  startNode,
} from "rookery";

export const portOf = (settings: OverlaySettingsInput): number =>
  settings.ip ? settings.port : 0;

export const adders = (overlays: Overlays): Overlays["add"][] => [
  (name, settings) => overlays.add(name + portOf(settings), settings),
  (name, settings) =>
    overlays.add(settings.ip ? settings.port.toFixed() : name, {
      ...settings,
      secret: "s",
    }),
  (name, { secret: _, ...rest }) => overlays.add(name, rest),
  (name, settings) => {
    if (!settings.port) settings = { symmetric_key: "key" };
    return overlays.add(name, settings);
  },
  (name, settings) => {
    const copy = { ...settings };
    copy.secret = "s";
    delete copy.member_name;
    return overlays.add(name, copy);
  },
  (name: string, settings: OverlaySettingsInput) =>
    overlays.add(name, settings),
  (...args: Parameters<Overlays["add"]>) => overlays.add(...args),
];

export const starters: (typeof startNode)[] = [
  (settings, world) => startNode({ ...settings, name: "a" }, world),
  (settings) => startNode(settings satisfies NodeSettingsInput | undefined),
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

export function withSeeds(overlays: Overlays, seeds?: string): unknown {
  const symmetric_key = "key", town = { symmetric_key, seeds, ip: "::" };
  return [
    { symmetric_key, seeds } satisfies OverlaySettingsInput,
    startNode({ overlays: { town } }),
    startNode<object>({
      overlays: { town: { symmetric_key, seeds, ip: "::" } },
    }),
    overlays.add("town", { symmetric_key, seeds: ["web"], iface: "eth0" }),
    overlays.reconfigure("town", { symmetric_key, seeds, ip_hint: "10.0.0.1" }),
    // @ts-expect-error: without seeds, an address needs a port
    overlays.add("town", { symmetric_key, ip: "::" }),
    // @ts-expect-error: an address is a text
    overlays.add("town", { symmetric_key, seeds, ip: 6 }),
    // @ts-expect-error: a misspelt setting
    overlays.add("town", { symmetric_key, seeds, prt: 1 }),
  ];
}
