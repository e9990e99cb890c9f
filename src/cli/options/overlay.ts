/**
 * The option `--overlay <name>=<settings as JSON>`. Since the settings contain a key and process lists show arguments,
 * `name=@FILE` reads them from a file, and `name=-` from standard input. Errors never show the settings.
 *
 * @module
 */
import {
  type OverlaySettings,
  resolveOverlaySettings,
} from "../../protocol/overlay/settings.ts";
import { printable } from "../../protocol/general/reason.ts";
import {
  ofOverlay,
  secretNames,
  SettingsError,
} from "../../protocol/settings/checks.ts";
import { jsonArgument } from "../json_input.ts";
import { UsageError } from "./secret.ts";

/**
 * Parses the values of all `--overlay` options; returns settings by name.
 *
 * @throws {UsageError} If a value is not a name and JSON, or two overlays have the same name.
 * @throws {SettingsError} Listing all invalid settings as `overlays.<name>.<setting>`.
 */
export async function overlaysOf(
  values: readonly string[],
): Promise<Readonly<Record<string, OverlaySettings>>> {
  const overlays = new Map<string, OverlaySettings>();
  for (const text of values) {
    const [name, settings] = await overlayOf(text);
    if (overlays.has(name)) {
      throw new UsageError(`--overlay ${name} is given twice`);
    }
    overlays.set(name, settings);
  }
  return Object.fromEntries(overlays);
}

async function overlayOf(text: string): Promise<[string, OverlaySettings]> {
  const at = text.indexOf("=");
  // Without a name, the value may be settings with a key: the error must not show it.
  if (at < 1 || text.slice(0, at).includes("{")) {
    throw new UsageError(
      "--overlay must be <name>=<settings as JSON>, <name>=@FILE or <name>=-",
    );
  }
  const name = printable(text.slice(0, at));
  const what = `the settings of overlay ${name}`;
  const settings = await jsonArgument(text.slice(at + 1), what, secretNames);
  check(name, settings);
  return [name, settings as OverlaySettings];
}

function check(name: string, settings: unknown): void {
  try {
    resolveOverlaySettings(name, settings, "");
  } catch (error) {
    throw error instanceof SettingsError ? ofOverlay(name, error) : error;
  }
}
