/**
 * Rewrites the documents that hold only as long as Rookery is unpublished. The release calls this first.
 *
 * @module
 */

/** The first match of a pattern, and what replaces it. */
type Replacement = readonly [string | RegExp, string];

const npmInstall: Replacement = [
  "npm install --allow-git=root git+URL",
  "npm install rookery",
];

const denoAdd = "`deno add jsr:@rookery/rookery npm:xstate@5`";

/** By document. None of the patterns matches a rewritten text, so a release that failed can start again. */
const replacements: Readonly<Record<string, readonly Replacement[]>> = {
  "README.md": [[
    paragraph("Rookery isn't on JSR or npm yet"),
    `Install it with \`npm install rookery xstate@5\`, or follow [Start](docs/start.md).\n\n`,
  ]],
  "docs/start.md": [
    [/ Rookery isn't on JSR.*?\n\n/s, "\n\n"],
    [
      /^git clone URL rookery .*\ndeno run -A \S+/m,
      "deno run -A jsr:@rookery/rookery/cli",
    ],
    npmInstall,
    ["# The build takes a minute or two.\n", ""],
    ["../rookery/main.ts", "jsr:@rookery/rookery/cli"],

    [paragraph("Run `git clone URL"), `Run ${denoAdd} in your project.\n\n`],
    [paragraph("Installing from git builds"), ""],
    ['"./$(npm pack --silent --allow-git=all git+URL)"', "rookery"],
    [paragraph("Bun doesn't build git dependencies"), ""],
  ],
  "CHANGELOG.md": [[paragraph("Nothing has been published yet"), ""]],
};

/** Rewrites the documents of the checkout at `root` for the publication of `version`, and returns their paths. */
export async function rewriteForPublication(
  root: URL,
  version: string,
): Promise<readonly string[]> {
  const today = new Date().toISOString().slice(0, 10);
  const date: Replacement = [
    `\n## [${version}] - unreleased\n`,
    `\n## [${version}] - ${today}\n`,
  ];
  for (const [path, own] of Object.entries(replacements)) {
    const file = new URL(path, root);
    let text = await Deno.readTextFile(file);
    for (const [from, to] of [...own, date]) text = text.replace(from, to);
    await Deno.writeTextFile(file, text);
  }
  return Object.keys(replacements);
}

/** Matches the paragraph that begins with these words, and the empty line after it. */
function paragraph(start: string): RegExp {
  return new RegExp(`^${start}.*?\\n\\n`, "ms");
}
