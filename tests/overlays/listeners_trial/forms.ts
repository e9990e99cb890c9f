/**
 * The ways to configure the trial's overlay, and the code that its members may run.
 *
 * @module
 */
import type * as rookery from "rookery";
import { defaultAddress } from "../../../src/protocol/overlay/by_name.ts";
import { key } from "../worlds.ts";

export type Code = Pick<
  typeof rookery,
  "startNode" | "connectOverlay" | "defineOverlay"
>;

/** `name` and `seeds` are the short forms. */
export type Form = "group" | "racks" | "name" | "seeds";

/** The host name that must list `seeds`. */
export const seedsName = "nodes";

export function nodeSettings(
  form: Form,
  ip_hint: string,
  seeds: readonly string[],
  isReleased = false,
): rookery.OverlaySettings {
  const racks = { ip: "0.0.0.0", ip_hint, racks: { default: seeds } };
  const places = {
    group: { port: 6666, multicast: { ip: "239.255.1.1" } },
    racks: { port: 6666, ...racks },
    name: {},
    // The settings with which a node of 0.7, which has no `seeds`, joins. They must work in later releases too.
    seeds: isReleased
      ? {
        port: defaultAddress("bus").port + 1,
        cipher: "aes-256-gcm",
        ...racks,
      }
      : { seeds: seedsName },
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
