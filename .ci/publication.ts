/**
 * Rewrites the documents that hold only as long as Rookery is unpublished. The release calls this first.
 *
 * @module
 */

/** Rewrites the documents of the checkout at `root` for the publication of `version`, and returns their paths. */
export async function rewriteForPublication(
  root: URL,
  version: string,
): Promise<readonly string[]> {
  const today = new Date().toISOString().slice(0, 10);
  const edits: Record<string, (text: string) => string> = {
    "docs/start.md": publishedStart,
    "CHANGELOG.md": (text) =>
      text.replace(
        `\n## [${version}] - unreleased\n`,
        `\n## [${version}] - ${today}\n`,
      ),
  };
  for (const [path, edit] of Object.entries(edits)) {
    const file = new URL(path, root);
    await Deno.writeTextFile(file, edit(await Deno.readTextFile(file)));
  }
  return Object.keys(edits);
}

/** Replaces the installation from git, which people need until the package is on npm. */
export function publishedStart(start: string): string {
  return start
    .replace(
      /JSR has no release yet, so .*?\n\n/s,
      "In an existing Deno project, run `deno add jsr:@rookery/rookery npm:xstate`, and\nimport `@rookery/rookery` where the examples import `rookery`.\n\n",
    )
    .replace(/Nothing is published on npm or JSR yet.*?\n\n/s, "")
    .replace(
      "git clone URL rookery && deno run -A rookery/main.ts",
      "deno run -A jsr:@rookery/rookery/cli",
    )
    .replace("../rookery/main.ts", "jsr:@rookery/rookery/cli")
    .replace("npm install --allow-git=root git+URL", "npm install rookery")
    .replace(/(\*\*Bun\*\* [\d.]+ or later) doesn't build .*/, "With $1:")
    .replace('"./$(npm pack --silent --allow-git=all git+URL)"', "rookery");
}
