/**
 * Rounds a duration for a sentence.
 *
 * @module
 */

const units = [["d", 86_400_000], ["h", 3_600_000], ["min", 60_000]] as const;

/** Such as `48 s`, `20 min` or `3 d`, and at least `1 s`. */
export function lengthText(ms: number): string {
  const [unit, unitMs] = units.find(([, unitMs]) => ms >= 1.5 * unitMs) ??
    ["s", 1_000];
  return `${Math.max(1, Math.round(ms / unitMs))} ${unit}`;
}
