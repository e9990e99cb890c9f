/**
 * How VitePress makes the site of the pages in dist/pages.
 *
 * @module
 */
import { defineConfig } from "vitepress";
import { anchorOf } from "../anchor.ts";
import { renderAsInRepository } from "./markdown.ts";
import { searchOptions } from "./search.ts";
import { sidebar } from "./sidebar.ts";

export default defineConfig({
  title: "Rookery",
  description: "XState actors in a cluster",
  srcDir: "dist/pages",
  outDir: "dist/www",
  head: [
    ["link", { rel: "icon", href: "/icon.svg", type: "image/svg+xml" }],
    // The front page's theme, which docs/tour/page builds.
    ["script", { src: "/tour/theme.js" }],
    ["link", { rel: "stylesheet", href: "/tour/shared.css" }],
  ],
  markdown: {
    // Text such as `Map<string>` in a comment is no tag.
    html: false,
    attrs: { disable: true },
    anchor: { slugify: anchorOf },
    languageAlias: { caddy: "nginx", exs: "elixir" },
    config: renderAsInRepository,
  },
  themeConfig: {
    logo: "/icon.svg",
    // The tour isn't a page of VitePress.
    logoLink: { link: "/", target: "_self" },
    outline: "deep",
    search: { provider: "local", options: { miniSearch: { searchOptions } } },
    sidebar: sidebar(),
    nav: [
      { text: "Start", link: "/start" },
      { text: "Guides", link: "/guides/discovery", activeMatch: "^/guides/" },
      {
        text: "API",
        link: "/reference/api/rookery",
        activeMatch: "^/reference/api/",
      },
    ],
  },
  // The search index, and the page of the module `rookery`.
  vite: { build: { chunkSizeWarningLimit: 2_000 } },
});
