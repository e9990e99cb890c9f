/**
 * Effect ids are UUIDs of version 4 with a mark, by which their recipient knows that Rookery itself may repeat the request.
 *
 * @module
 */

/** In the middle, since programs shorten ids at either end. One in 16,384 other UUIDs has it too, which only costs a row. */
const MARK = "-4eff-a";

/** Begins the id that `serve` makes of a client's. */
const OF_CLIENT = '["serve",';

/** Fixes 14 of the 122 random bits. */
export function asEffectId(uuid: string): string {
  return uuid.slice(0, 13) + MARK + uuid.slice(13 + MARK.length);
}

/** Also true for an id such as `${effectId(self)} deposit`. False for that of a client, since anybody can write the mark. */
export function hasEffectId(id: string): boolean {
  // JavaScript can pass a number.
  const text = String(id);
  return text.includes(MARK) && !text.startsWith(OF_CLIENT);
}
