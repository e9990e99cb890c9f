/**
 * The project's README as a part of the front page, so that both say the same.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { createMarkdownRenderer, disposeMdItInstance } from "vitepress";
import { renderAsInRepository } from "./.vitepress/markdown.ts";
import { readForSite } from "./notes.ts";

/** The README as HTML, without its list of pages: the front page has the whole list. */
export async function readme(): Promise<string> {
  const text = readForSite("README.md")
    .replace(/^# (.+)/, "## $1")
    .replace(/^## Documentation$[^]*/m, "")
    .replaceAll("](docs/", "](");
  const pages = fileURLToPath(new URL("dist/pages/", import.meta.url));
  // VitePress keeps one renderer, and would return the one of the other pages.
  disposeMdItInstance();
  const markdown = await createMarkdownRenderer(pages, {
    html: false,
    attrs: { disable: true },
    image: { lazyLoading: true },
    config: renderAsInRepository,
  });
  // The front page's content security policy allows no inline styles, which highlighted code has.
  markdown.renderer.rules.fence = (tokens, index) =>
    `<pre tabindex="0">${
      markdown.utils.escapeHtml(tokens[index]!.content)
    }</pre>`;
  const html = markdown.render(text, { relativePath: "index.md" });
  return `<section class="readme">${html}</section>`;
}
