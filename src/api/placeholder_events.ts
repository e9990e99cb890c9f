/**
 * Warns of settings whose secret is the word "protected".
 *
 * @module
 */
import { placeholdersIn } from "../protocol/settings/placeholders.ts";
import type { DistributionNotification } from "./distribution.ts";

export function placeholderEvents(
  settings: object,
): readonly DistributionNotification[] {
  return placeholdersIn(settings).map(({ text }) => ({
    type: "distribution_warning",
    reason: "placeholder_secret",
    message: text,
  }));
}
