/**
 * Computes which rows of a long list are in view.
 *
 * @module
 */

/** Extra rows above and below the view, so that scrolling shows no gap. */
const marginRows = 8;

interface RowWindow {
  readonly first: number;
  readonly end: number;
}

/** Returns the rows to render, from `first` to before `end`. */
export function windowOf(
  count: number,
  rowPx: number,
  viewPx: number,
  scrollPx: number,
): RowWindow {
  const top = Math.floor(Math.max(0, scrollPx) / rowPx) - marginRows;
  const rows = Math.ceil(viewPx / rowPx) + 2 * marginRows;
  const first = Math.max(0, Math.min(top, count - rows));
  return { first, end: Math.min(count, first + rows) };
}

/** A row further out of view than this is scrolled to the middle. */
const nearRows = 3;

/** Returns the scroll position at which a row is in view. */
export function scrollTo(
  row: number,
  rowPx: number,
  viewPx: number,
  scrollPx: number,
): number {
  const top = row * rowPx;
  const bottom = top + rowPx;
  const nearest = Math.max(bottom - viewPx, Math.min(top, scrollPx));
  const isNear = Math.abs(nearest - scrollPx) <= nearRows * rowPx;
  const rowsAbove = Math.max(0, Math.floor((viewPx / rowPx - 1) / 2));
  return isNear ? nearest : Math.max(0, top - rowsAbove * rowPx);
}
