import assert from "node:assert/strict";
import { documents } from "./documents.ts";
import { filesUnder, root } from "./source.ts";

/** Terms that this project once invented. Readers don't know them. */
const invented = new RegExp(
  `\\b(${
    [
      "first words",
      "hearsay",
      "insides",
      "storm guard",
      "out of reach",
      "who asks",
      "who is there",
      "(is|are|nobody) heard",
      "was heard(?! from)",
      "hears? (us|each other)",
      "nobody_heard",
      "to be had",
      "told apart",
      "enciphered",
      "the dead are",
      "is refused, [a-z]+_",
    ].join("|")
  })\\b`,
  "i",
);

/** This list, compressed files, and the names of the first release. */
const skipped =
  /^src\/inspector\/bundles\/|^(src|tests)\/compat\/|legacy|^docs\/upgrading|language_test\.ts$/;

Deno.test("texts use the words of the field", () => {
  const sources = filesUnder([
    "src",
    "actors",
    "docs/tour",
    "tests",
    "mod.ts",
    "main.ts",
  ])
    .map((path) => ({
      path,
      text: Deno.readTextFileSync(new URL(path, root)),
    }));
  const places = [...documents(), ...sources]
    .filter(({ path }) => !skipped.test(path))
    .flatMap(({ path, text }) =>
      text.split("\n").flatMap((line, index) =>
        invented.test(line) ? [`${path}:${index + 1}: ${line.trim()}`] : []
      )
    );
  assert.deepEqual(places, []);
});
