/**
 * Lets an overlay take its settings in the forms in which `settings()` and REST show them.
 *
 * @module
 */

/** Removes what those forms add to the settings of the overlay `name`. Leaves the checks to the schema. */
export function fromShownSettings(name: string, given: unknown): unknown {
  if (typeof given !== "object" || !given || Array.isArray(given)) return given;
  const added = new Map<string, readonly unknown[]>([
    ["name", [name]],
    ["family", ["ipv4", "ipv6"]],
    ["ip_hint", ["undefined"]],
    ["iface", ["undefined"]],
    ["multicast", ["off"]],
  ]);
  return Object.fromEntries(
    Object.entries(given).filter(([key, value]) =>
      !added.get(key)?.includes(value)
    ),
  );
}
