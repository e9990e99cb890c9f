/**
 * For tests whose `migrate` treats all their versions alike.
 *
 * @module
 */
import type { HostOptions } from "rookery/durable";

type Migrate = NonNullable<HostOptions["migrate"]>;

/** A `migrate` that throws for the major versions from 1000 on, with which `host` tests it. */
export function migrating(convert: Migrate): Migrate {
  return (stored, version) => {
    if (!/^[a-z]*1\d{3}(\.|$)/.test(version)) return convert(stored, version);
    throw new Error(`Unknown version ${version}`);
  };
}

/** A `migrate` for a new major version that needs no conversion. */
export const unchanged: Migrate = migrating((stored) => stored);
