/** These tests also pass in a checkout that a release has already rewritten. */
import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { rewriteForPublication } from "../../.ci/publication.ts";
import { documents } from "./documents.ts";

const all = new Map(documents().map(({ path, text }) => [path, text]));

/** Returns all documents as the release of version 1.2.3 leaves them. */
async function published(
  before: ReadonlyMap<string, string>,
): Promise<ReadonlyMap<string, string>> {
  const folder = await Deno.makeTempDir();
  try {
    const root = pathToFileURL(`${folder}/`);
    await Deno.mkdir(new URL("docs", root));
    for (const [path, text] of before) {
      if (!/^(docs\/)?[^/]+$/.test(path)) continue;
      await Deno.writeTextFile(new URL(path, root), text);
    }
    const after = new Map(before);
    for (const path of await rewriteForPublication(root, "1.2.3")) {
      after.set(path, await Deno.readTextFile(new URL(path, root)));
    }
    return after;
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

Deno.test("a release replaces the installation from git", async () => {
  const after = await published(all);
  for (
    const [path, command] of [
      ["README.md", /`npm install rookery xstate@5`/],
      ["docs/start.md", /^npm install rookery xstate@5 && /m],
      ["docs/start.md", /^deno run -A jsr:@rookery\/rookery\/cli new /m],
      ["docs/start.md", /^bun add rookery xstate@5$/m],
      ["docs/start.md", /`deno add jsr:@rookery\/rookery npm:xstate@5`/],
    ] as const
  ) assert.match(after.get(path)!, command);
  for (const path of ["README.md", "docs/start.md"]) {
    assert.doesNotMatch(
      after.get(path)!,
      /\bgit\b|`URL`|tarball|\.\.\/rookery|minute or two/,
    );
    // The programs and the sections stay.
    const headings = (text: string) => text.match(/^(?:##+ |```).*$/gm);
    assert.deepEqual(headings(after.get(path)!), headings(all.get(path)!));
  }
});

Deno.test("after a release, no document says that nothing is published", async () => {
  const claim = /isn't on JSR|Nothing (is|has been) published|no release yet/i;
  const outdated = [...await published(all)]
    .filter(([, text]) => claim.test(text.replace(/\s+/g, " ")));
  assert.deepEqual(outdated.map(([path]) => path), []);
});

Deno.test("a release dates its section of the changelog, and removes only the first paragraph", async () => {
  const rest = "See Upgrading.\n\n## [1.2.3] - unreleased\n\n- A change.\n";
  const before =
    `# Changelog\n\nNothing has been published yet. A second\nline.\n\n${rest}`;
  const after = await published(new Map([...all, ["CHANGELOG.md", before]]));
  assert.equal(
    after.get("CHANGELOG.md")!.replace(/\d{4}-\d\d-\d\d/, "TODAY"),
    `# Changelog\n\n${rest.replace("unreleased", "TODAY")}`,
  );
});

Deno.test("a release that starts again changes no document", async () => {
  const once = await published(all);
  assert.deepEqual(await published(once), once);
});

Deno.test("before and after a release, every installation asks for XState 5", async () => {
  const commands = [...all.values(), ...(await published(all)).values()]
    .flatMap((text) =>
      text.match(/\b(?:npm install|(?:bun|deno) add) [^`\n]*|npm:xstate\S*/g) ??
        []
    );
  assert(commands.some((command) => command.includes("xstate@5")));
  assert.deepEqual(commands.filter((it) => /[ :]xstate(?!@\^?5)/.test(it)), []);
});
