/**
 * The anchors of headings.
 *
 * @module
 */

/** As in the repository, for which links are written. VitePress's own rule differs for digits and punctuation. */
export function anchorOf(heading: string): string {
  return heading.toLowerCase().replace(/[^\p{L}\p{N} _-]/gu, "")
    .replaceAll(" ", "-");
}
