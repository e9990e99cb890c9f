/**
 * A change replaces all settings of the distribution, so an omitted one gets its default. Where that would drop a
 * restriction, the change is refused. A settings file is exempt, since it always has all settings.
 *
 * @module
 */
import { SettingsError } from "../settings/checks.ts";
import type { DistributionSettings, ResolvedDistribution } from "./settings.ts";

const fromFiles = new WeakSet<DistributionSettings>();

/** Marks the settings of a settings file. */
export function fromFile(settings: DistributionSettings): DistributionSettings {
  fromFiles.add(settings);
  return settings;
}

/** @throws {SettingsError} With a line for each restriction in force that `given` omits. */
export function refuseOmissions(
  given: DistributionSettings,
  { allow, address, tls }: ResolvedDistribution,
): void {
  if (fromFiles.has(given)) return;
  const restrictions = [
    ["allow", allow !== undefined, 'allow every node with { nodes: ["*"] }'],
    [
      "address",
      address !== undefined,
      'listen on all addresses with "0.0.0.0" or "::"',
    ],
    ["tls", typeof tls === "object", "use the cookie's certificate with true"],
  ] as const;
  const problems = restrictions
    .filter(([name, isInForce]) => isInForce && given[name] === undefined)
    .map(([name, , toLift]) =>
      `distribution.${name}: this setting is in force, and the change omits it. Repeat it, or ${toLift}`
    );
  if (problems.length > 0) throw new SettingsError(problems);
}
