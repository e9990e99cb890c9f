/**
 * For `deno run --preload`: lets an example that has the default lease stall for 20 s before its work runs again.
 *
 * @module
 */
import { durableSchema } from "../../../src/protocol/settings/node.ts";

Object.assign(durableSchema.entries.lease_ms, { default: 20_000 });
