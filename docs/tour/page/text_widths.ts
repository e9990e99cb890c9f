/**
 * Widths of text in Geist, so that charts can be laid out without a browser.
 *
 * @module
 */
import type { Font } from "../../../src/inspector/page/chart/measures.ts";

/** Widths of the characters from the space to `~`, in hundredths of the font size. */
const semibold = widths(
  "24 24 38 55 66 82 68 19 31 31 42 57 22 42 22 51 68 43 64 64 64 66 61 54 64 62 31 31 55 55 55 58 94 71 69 72 71 61 60 73 72 29 62 67 59 90 75 76 66 76 69 67 58 70 71 99 66 61 58 37 48 37 45 56 27 58 62 58 62 59 43 62 60 27 31 63 30 89 60 60 62 62 41 55 43 60 58 84 63 57 57 40 28 40 52",
);
const medium = widths(
  "24 23 36 51 64 81 65 19 29 29 43 56 21 42 21 49 67 41 63 62 63 64 60 53 62 61 30 30 55 54 55 57 92 69 69 71 70 61 59 71 72 28 61 66 58 89 74 75 66 74 68 65 57 69 69 97 63 59 56 36 47 36 44 56 26 56 61 56 61 58 41 61 59 26 28 61 28 88 59 59 61 61 39 54 41 59 56 83 61 55 55 39 27 39 52",
);

/** As in `drawing.css`. The mono font has one width. */
const fonts: Readonly<
  Record<Font, { readonly size: number; readonly of: readonly number[] }>
> = {
  name: { size: 13, of: semibold },
  event: { size: 11.5, of: [] },
  timer: { size: 11.5, of: medium },
  note: { size: 11.5, of: medium },
};

const other = 60;

/** The width of a text in px. */
export function textWidth(text: string, font: Font): number {
  const { size, of } = fonts[font];
  const hundredths = [...text]
    .map((letter) => of[letter.charCodeAt(0) - 32] ?? other)
    .reduce((sum, width) => sum + width, 0);
  return hundredths * size / 100;
}

function widths(text: string): readonly number[] {
  return text.split(" ").map(Number);
}
