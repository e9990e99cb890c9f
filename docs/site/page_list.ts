/**
 * The pages that docs/README.md lists, in its order.
 *
 * @module
 */
import { readdirSync } from "node:fs";
import { readForSite } from "./notes.ts";

interface Section {
  readonly title: string;
  readonly pages: readonly {
    readonly title: string;
    /** Relative to docs/. */
    readonly link: string;
    readonly about: string;
  }[];
}

export function sections(): readonly Section[] {
  const text = readForSite("docs/README.md");
  const [, ...parts] = text.split(/^## /m);
  return parts.map((part) => ({
    title: part.split("\n")[0]!,
    pages: part.split(/^- /m).slice(1).map((item) => {
      const [, title, link, about] = /\[(.+?)\]\((.+?)\): ([^]+)/.exec(item)!;
      return {
        title: title!,
        link: link!,
        about: about!.trim().replace(/\s+/g, " "),
      };
    }),
  }));
}

/** The list for the front page, as HTML. */
export function pageList(): string {
  return sections().map(({ title, pages }) => {
    const items = pages.map(({ title, link, about }) => {
      const address = firstPage(link)
        .replace(/README\.md$/, "index.md").replace(/\.md$/, ".html");
      const text = about[0]!.toUpperCase() + about.slice(1);
      return `<li><a href="./${address}">${title}</a><p>${text}</p></li>`;
    });
    return `<section class="pages"><h2>${title}</h2><ul>${
      items.join("")
    }</ul></section>`;
  }).join("");
}

/** Where a link to a folder leads. */
function firstPage(link: string): string {
  if (!link.endsWith("/")) return link;
  const [first] = readdirSync(new URL(`../${link}`, import.meta.url)).sort();
  return link + first;
}
