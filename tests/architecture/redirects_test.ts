import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import config from "../../deno.json" with { type: "json" };
import { notes, readForSite } from "../../docs/site/notes.ts";
import {
  moved,
  movedSections,
  redirects,
  sectionRedirects,
} from "../../docs/site/redirects.ts";
import { anchorsOf } from "./documents.ts";
import { root } from "./source.ts";

const site = "https://docs.example";

/** These pages are generated, so docs/site/check.ts checks their sections. */
const apiPages = Object.keys(config.exports).map((name) =>
  `reference/api/rookery${name.slice(1).replace("/", "-")}`
);

function sourceOf(page: string): string {
  if (page.startsWith("examples/")) return `docs/${page}`;
  const note = [...notes].find(([, onSite]) => onSite === `${page}.md`);
  return note?.[0] ?? `docs/${page}.md`;
}

function isPage(page: string): boolean {
  return apiPages.includes(page) || existsSync(new URL(sourceOf(page), root));
}

/** Where a redirect leads with scripts, and without them. */
function follow(from: string, hash: string): string[] {
  const html = redirects().get(`${from}.html`) ??
    sectionRedirects().get(`${from}.html`)!;
  const visited: string[] = [];
  const replace = (address: string) =>
    visited.push(new URL(address, `${site}/${from}.html`).href);
  const script = /<script>(.*)<\/script>/.exec(html)![1]!;
  new Function("location", script)({ hash, replace });
  if (from in moved) replace(/content="0; url=(.*?)"/.exec(html)![1]!);
  return visited;
}

Deno.test("the site's redirects lead to pages, and replace none", () => {
  assert.deepEqual(Object.values(moved).filter((to) => !isPage(to)), []);
  assert.deepEqual(Object.keys(moved).filter(isPage), []);
});

Deno.test("a redirect keeps the section, and also works without scripts", () => {
  for (const [from, to] of Object.entries(moved)) {
    assert.deepEqual(follow(from, "#gaps"), [
      `${site}/${to}.html#gaps`,
      `${site}/${to}.html`,
    ]);
  }
});

Deno.test("the sections of a page that was split lead to their new pages", () => {
  for (const [from, sections] of Object.entries(movedSections)) {
    for (const [hash, target] of Object.entries(sections)) {
      const [page, anchor] = target.split("#") as [string, string];
      assert.equal(follow(from, hash)[0], `${site}/${page}.html#${anchor}`);
      if (apiPages.includes(page)) continue;
      const path = sourceOf(page);
      assert(
        anchorsOf({ path, text: readForSite(path) }).includes(anchor),
        target,
      );
    }
  }
});

Deno.test("a page that has lost sections redirects none of those that it still has", () => {
  assert(sectionRedirects().size > 0);
  for (const file of sectionRedirects().keys()) {
    const page = file.replace(".html", ""), path = sourceOf(page);
    for (const anchor of anchorsOf({ path, text: readForSite(path) })) {
      assert.deepEqual(follow(page, `#${anchor}`), [], `${page}#${anchor}`);
    }
  }
});

Deno.test("on the site, links lead to and from the notes beside the code", () => {
  assert(readForSite("docs/README.md").includes("](internals/durable.md)"));
  const note = readForSite("src/keyed/README.md");
  assert(note.includes("](../reference/keyed.md)"));
  assert(note.includes("](charts/keyed_host.md)"));
});
