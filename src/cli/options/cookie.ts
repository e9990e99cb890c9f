/**
 * The option `--cookie` of commands that start no node with it.
 *
 * @module
 */
import { resolveSettings } from "../../protocol/settings/node.ts";
import type { Secret } from "../../wire/secret.ts";
import { readSecret } from "./secret.ts";

/** @throws {SettingsError} If no node would accept this cookie, even on loopback. */
export async function readCookie(argument: string): Promise<Secret> {
  const distribution = { cookie: await readSecret(argument) };
  return resolveSettings({ distribution }).distribution!.cookie;
}
