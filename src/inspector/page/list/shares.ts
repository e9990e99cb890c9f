/**
 * Divides the height of a column among its lists, in whole rows.
 *
 * @module
 */

export interface Claim {
  /** The rows that the list has. */
  readonly rows: number;
  /** The rows that it gets in each round. */
  readonly weight: number;
}

/** Deals `total` rows to the lists in turn, until each shows all of its own. A list that has rows gets at least one. */
export function sharesOf(total: number, claims: readonly Claim[]): number[] {
  const shares = claims.map(({ rows }) => Math.min(1, rows));
  const sum = (all: readonly number[]): number =>
    all.reduce((a, b) => a + b, 0);
  let left = Math.min(total, sum(claims.map(({ rows }) => rows))) - sum(shares);
  while (left > 0) {
    claims.forEach(({ rows, weight }, at) => {
      const more = Math.min(weight, rows - shares[at]!, left);
      shares[at]! += more;
      left -= more;
    });
  }
  return shares;
}
