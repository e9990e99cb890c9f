import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { moved, redirects } from "../../docs/site/redirects.ts";
import { root } from "./source.ts";

function isPage(page: string): boolean {
  const source = page.startsWith("examples/") ? page : `${page}.md`;
  return existsSync(new URL(`docs/${source}`, root));
}

Deno.test("the site's redirects lead to pages, and replace none", () => {
  assert.deepEqual(Object.values(moved).filter((to) => !isPage(to)), []);
  assert.deepEqual(Object.keys(moved).filter(isPage), []);
});

Deno.test("a redirect keeps the section, and also works without scripts", () => {
  const site = "https://docs.example";
  for (const [from, to] of Object.entries(moved)) {
    const html = redirects().get(`${from}.html`)!;
    const visited: string[] = [];
    const replace = (address: string) =>
      visited.push(new URL(address, `${site}/${from}.html`).href);
    const script = /<script>(.*)<\/script>/.exec(html)![1]!;
    new Function("location", script)({ hash: "#gaps", replace });
    replace(/content="0; url=(.*?)"/.exec(html)![1]!);
    assert.deepEqual(visited, [
      `${site}/${to}.html#gaps`,
      `${site}/${to}.html`,
    ]);
  }
});
