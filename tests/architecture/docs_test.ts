import assert from "node:assert/strict";
import { parse } from "jsonc-parser";
import config from "../../deno.json" with { type: "json" };
import {
  anchorsOf,
  type Document,
  documents,
  examplesOf,
  linksOf,
  programs,
} from "./documents.ts";
import { checkConfiguration } from "../../src/protocol/settings/configuration.ts";
import { filesUnder, root } from "./source.ts";

const all = documents();

Deno.test("every link in a document works", () => {
  const dead = all.flatMap((document) =>
    linksOf(document).filter((link) => !leadsSomewhere(document, link))
      .map((link) => `${document.path}: ${link}`)
  );
  assert.deepEqual(dead, []);
});

Deno.test("docs/README.md lists every page, so that the menu of the site does too", () => {
  const index = all.find(({ path }) => path === "docs/README.md")!;
  const listed = linksOf(index).map((link) =>
    `docs/${link.replace("README.md", "")}`
  );
  const missing = all.map(({ path }) => path).filter((path) =>
    /^docs\/(?!examples\/)/.test(path) && path !== index.path &&
    !listed.some((link) =>
      // Only the page `upgrading.md` links to the steps in the folder `upgrading`.
      path === link || path.startsWith(link.replace(/\.md$/, "/"))
    )
  );
  assert.deepEqual(missing, []);
});

Deno.test("every document that the code names is there", () => {
  const named = filesUnder(["actors", "src", "tests", "docs/internals/charts"])
    .flatMap((path) => {
      const text = Deno.readTextFileSync(new URL(path, root));
      return [...text.matchAll(/\b(?:docs|src)\/[\w./-]+\.md\b/g)]
        .map(([target]) => ({ path, target }));
    });
  assert(named.length > 0);
  assert.deepEqual(named.filter(({ target }) => !isThere(target)), []);
});

Deno.test("every program in a document is run", () => {
  const unrun = all.flatMap(examplesOf)
    .filter(({ language }) => /^ts\b.*\bignore\b/.test(language))
    .filter(({ code }) => !programs.has(code))
    .map(({ place }) => place.split(":")[0]);
  assert.deepEqual(unrun, []);
});

Deno.test("every settings file in a document is valid", () => {
  const files = all.flatMap(examplesOf)
    .filter(({ language, code }) =>
      language === "jsonc" || code.includes('"symmetric_key"')
    )
    .map(({ language, code, place }) => {
      const expanded = code.replace(`'"$KEY"'`, "x".repeat(32));
      const [, json = code] =
        / (?:-d '|--overlay '\w+=)([^']*)'/.exec(expanded) ?? [];
      const given = parse(json, [], { allowTrailingComma: true });
      const isFile = language === "jsonc";
      return { place, file: isFile ? given : { overlays: { office: given } } };
    });
  assert(files.length > 0);
  for (const { place, file } of files) {
    const checked = checkConfiguration(file);
    assert(checked.ok, `${place}: ${JSON.stringify(checked)}`);
  }
});

Deno.test("examples in documents run as tests", () => {
  const { command } = config.tasks.examples;
  for (const path of ["README.md", "docs/", "mod.ts", "src/"]) {
    assert(command.includes(path), path);
  }
});

Deno.test("every decision has a unique number and lists what was rejected", () => {
  const decisions = all.filter(({ path }) =>
    path.startsWith("docs/internals/decisions/")
  );
  const numbers = decisions.map(({ path }) => /\/(\d{4})-/.exec(path)?.[1]);
  assert.equal(new Set(numbers).size, decisions.length, numbers.join(" "));
  for (const { path, text } of decisions) {
    const number = Number(/\/(\d{4})-/.exec(path)![1]);
    assert(text.startsWith(`# ${number}. `), path);
    assert(/^## (Decided|Rejected)$/m.test(text), path);
  }
});

function leadsSomewhere(from: Document, link: string): boolean {
  const [path = "", anchor] = link.split("#");
  const target = path === ""
    ? from.path
    : new URL(path, new URL(from.path, root)).href.slice(root.href.length);
  if (!isThere(target)) return false;
  if (anchor === undefined) return true;
  const document = all.find(({ path }) => path === target);
  return document !== undefined && anchorsOf(document).includes(anchor);
}

function isThere(path: string): boolean {
  try {
    Deno.statSync(new URL(path, root));
    return true;
  } catch {
    return false;
  }
}
