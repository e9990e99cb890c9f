/**
 * Renders the manual's runbooks for the inspector to serve, so that its links need no network and match the node's version.
 *
 * @module
 */
import { Marked } from "marked";

const path = "docs/reference/problems.md";

const markdown = new Marked({
  renderer: {
    heading({ depth, text, tokens }): string {
      const id = text.toLowerCase().replace(/[^\w -]/g, "").replaceAll(
        " ",
        "-",
      );
      return `<h${depth} id="${id}">${
        this.parser.parseInline(tokens)
      }</h${depth}>`;
    },
    // The inspector has no other page of the manual, so it names the file.
    link({ href, tokens }): string | false {
      if (/^(#|https:)/.test(href)) return false;
      const { pathname, hash } = new URL(href, `file:///${path}`);
      const file = `<span class="hint">(${pathname.slice(1)}${hash})</span>`;
      return `${this.parser.parseInline(tokens)} ${file}`;
    },
  },
});

export function renderRunbooks(): string {
  const text = Deno.readTextFileSync(
    new URL(`../../../${path}`, import.meta.url),
  );
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Runbooks</title>
<link rel="icon" href="icon.svg" type="image/svg+xml">
<link rel="stylesheet" href="page.css">
<main class="runbooks">${markdown.parse(text, { async: false })}</main>
</html>`;
}
