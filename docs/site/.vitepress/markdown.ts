/**
 * Makes pages that are written for the repository work on the site.
 *
 * @module
 */
import type { MarkdownRenderer } from "vitepress";
import { existsSync, readdirSync } from "node:fs";
import { modules } from "../api.ts";
import { sectionOfApi } from "../api_links.ts";
import { placeOfExample } from "../examples.ts";

const pages = new URL("../dist/pages/", import.meta.url);

export function renderAsInRepository(markdown: MarkdownRenderer): void {
  markdown.core.ruler.push("links", ({ tokens, env }) => {
    for (const { children } of tokens) {
      let isDropped = false;
      for (const [at, token] of (children ?? []).entries()) {
        if (token.type === "link_open") {
          const link = token.attrGet("href")!;
          const text = children![at + 1]!;
          // The notes for contributors link to internal classes, whose names an export may have too.
          const isName = text.type === "code_inline" &&
            !env.relativePath.startsWith("internals/");
          const name = token.attrGet("title") ?? (isName ? text.content : "");
          const isApi = /(\/src\/.+|\/mod)\.ts$/.test(link);
          const page = (isApi ? sectionOfApi(name) : undefined) ??
            pageOf(link, env.relativePath);
          isDropped = page === undefined;
          if (page !== undefined) token.attrSet("href", page);
        }
        if (isDropped && token.type.startsWith("link_")) {
          isDropped = token.type === "link_open";
          Object.assign(token, { type: "text", tag: "", content: "" });
        }
      }
    }
  });
  // `<!-- tour: crash -->` is a place for a step of the tour. Elsewhere, the comment is invisible.
  markdown.core.ruler.push("tour", ({ tokens, Token }) => {
    for (const [at, { content }] of tokens.entries()) {
      const step = /^<!-- tour: ([a-z]+) -->$/.exec(content)?.[1];
      if (!step) continue;
      const place = new Token("html_block", "", 0);
      place.content = `<div data-tour="${step}"></div>`;
      // In place of the paragraph around it.
      tokens.splice(at - 1, 3, place);
    }
  });
  // For phones, see docs/tour/page/tables.css.
  markdown.core.ruler.push("columns", ({ tokens }) => {
    let titles: string[] = [], column = 0;
    for (const [at, token] of tokens.entries()) {
      if (token.type === "table_open") titles = [];
      if (token.type === "tr_open") column = 0;
      if (token.type === "th_open") {
        titles.push(
          tokens[at + 1]!.children!.map(({ content }) => content).join(""),
        );
      }
      if (token.type !== "td_open") continue;
      // The first cell is the heading of its row, and a single other one needs no name.
      if (column > 0 && titles.length > 2 && titles[column]) {
        token.attrSet("data-column", titles[column]!);
      }
      column++;
    }
  });
  const { rules } = markdown.renderer;
  rules.table_open = () => '<table class="rows" tabindex="0">';
  // Vue would take double braces for an expression.
  for (const rule of ["text", "code_inline"] as const) {
    const render = rules[rule]!;
    rules[rule] = (...args) => render(...args).replaceAll("{{", "&#123;&#123;");
  }
  // The browser draws diagrams, see theme/diagrams.ts.
  const fence = rules.fence!;
  rules.fence = (tokens, index, ...rest) => {
    const { info, content } = tokens[index]!;
    if (info !== "mermaid") return fence(tokens, index, ...rest);
    const text = markdown.utils.escapeHtml(content);
    return `<pre class="mermaid" v-pre>${text}</pre>`;
  };
}

/**
 * Where a link leads on the site: that of a folder to its first page, that of a module to its API, that of an example
 * to its code. Undefined for other source code, which the site doesn't have.
 */
function pageOf(link: string, from: string): string | undefined {
  if (/^([a-z]+:|#|\/)/.test(link)) return link;
  const file = new URL(
    link.replace("README.md", "index.md"),
    new URL(from, pages),
  );
  const { href } = file;
  if (!href.startsWith(pages.href)) {
    const module = modules.find(({ source }) => href.endsWith(`/${source}`));
    return module && `/${module.page}`;
  }
  const path = href.slice(pages.href.length);
  if (path.startsWith("examples/")) return placeOfExample(path);
  if (!existsSync(file)) return undefined;
  if (!path.endsWith("/")) return `/${path}`;
  const first = readdirSync(file).sort()
    .find((name) => name.endsWith(".md"));
  return first && `/${path}${first}`;
}
