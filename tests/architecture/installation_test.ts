/**
 * Without a version, npm and Bun install XState's newest major version, whatever Rookery's peer range says.
 *
 * @module
 */
import assert from "node:assert/strict";
import { filesUnder, root } from "./source.ts";

/** A package manager's command up to the word `xstate`, or Deno's specifier for the package, unless version 5 follows. */
const unpinned =
  /(?:\b(?:npm|pnpm|yarn|bun|deno) (?:install|add|i)\b(?:\\\n|[^`\n])*?\s(?:npm:)?|\bnpm:)xstate(?![\w-]|@[\^~]?5\b|@\$\{)/g;

Deno.test("every command that installs XState asks for version 5", () => {
  const paths = [".md", ".ts", ".tsx", ".json", ".yml", ".html"].flatMap((
    end,
  ) =>
    filesUnder([
      "README.md",
      "CONTRIBUTING.md",
      ".ci",
      "actors",
      "docs",
      "src",
      "mod.ts",
    ], end)
  );
  assert(
    paths.includes("docs/start.md") && paths.includes(".ci/publication.ts"),
  );
  const found = paths.flatMap((path) =>
    (Deno.readTextFileSync(new URL(path, root)).match(unpinned) ?? []).map((
      command,
    ) => `${path}: ${command}`)
  );
  assert.deepEqual(found, []);
});

Deno.test("commands without that version are recognised", () => {
  const bad = [
    "npm install rookery xstate",
    "npm i xstate pg",
    "bun add rookery xstate@latest",
    "pnpm add rookery \\\n  xstate@6",
    "deno add jsr:@rookery/rookery npm:xstate",
    '"xstate": "npm:xstate"',
  ];
  const good = [
    "npm install xstate@5 @xstate/react",
    '"xstate": "npm:xstate@^5.22.1"',
  ];
  assert.deepEqual(bad.filter((text) => !text.match(unpinned)), []);
  assert.deepEqual(good.filter((text) => text.match(unpinned)), []);
});
