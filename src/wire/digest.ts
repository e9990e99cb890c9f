/**
 * Digests, with which long texts can be compared without keeping them.
 *
 * @module
 */
import { createHash } from "node:crypto";

export function digestOf(text: string): string {
  return createHash("sha256").update(text).digest("base64");
}
