/**
 * The ways to configure the trial's overlay.
 *
 * @module
 */
import type * as rookery from "rookery";
import { key } from "../worlds.ts";

/** `name` and `seeds` are the short forms. */
export type Form = "group" | "racks" | "name" | "seeds";

/** The host name that must list `seeds`. */
export const seedsName = "nodes";

export function nodeSettings(
  form: Form,
  ip_hint: string,
  seeds: readonly string[],
): rookery.OverlaySettings {
  const racks = { ip: "0.0.0.0", ip_hint, racks: { default: seeds } };
  const places = {
    group: { port: 6666, multicast: { ip: "239.255.1.1" } },
    racks: { port: 6666, ...racks },
    name: {},
    seeds: { seeds: seedsName },
  };
  return { symmetric_key: key, ...places[form] } as rookery.OverlaySettings;
}

export function clientSettings(form: Form) {
  const places = {
    group: { port: 6667 },
    racks: { port: 6666 },
    name: { overlay: "bus" },
    seeds: { overlay: "bus" },
  };
  return { symmetric_key: key, ...places[form] };
}
