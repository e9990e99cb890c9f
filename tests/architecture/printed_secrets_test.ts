/**
 * A node accepts any secret of 16 characters on a network. If an example printed one, all who copy it would share it.
 *
 * @module
 */
import assert from "node:assert/strict";
import { secretCharsMin } from "../../src/protocol/settings/guessable.ts";
import { documents, examplesOf } from "./documents.ts";
import { filesUnder, root } from "./source.ts";

const name = /\w*(?:cookie|secret|symmetric_key|password|token)/.source;
const option = /-{1,2}(?:cookie|setcookie|secret|token)/.source;
const login = /(?:-u|--user|--superuser|--rest-user)/.source;
const quoted = /(?<quote>["'`])(?<text>[^\n]*?)\k<quote>/.source;

/** The ways in which programs, JSON, Elixir and shells give a secret. */
const forms: readonly RegExp[] = [
  new RegExp(`${name}"?\\s*[:=]\\s*:?${quoted}`, "gi"),
  new RegExp(`${name}[^\\n]*(?:\\?\\?|\\|\\|)\\s*${quoted}`, "gi"),
  new RegExp(`\\bid"?: "\\w+", "?key"?: ${quoted}`, "g"),
  new RegExp(`${option}[ =]${quoted}`, "g"),
  new RegExp(`${option}[ =](?<text>[\\w-]+)`, "g"),
  new RegExp(`${login} ["']?\\w+:(?<text>[^\\s"'\`]+)`, "g"),
  /\b[A-Z_]*(?:COOKIE|SECRET|KEY|PASSWORD|TOKEN)=(?<text>[\w-]+)/g,
];

/** The long secrets in a text. A variable, or the name of a file, is no secret. */
function longSecretsIn(code: string): string[] {
  return forms.flatMap((form) => [...code.matchAll(form)])
    .map(({ groups }) => groups!.text!)
    .filter((text) => text.length >= secretCharsMin && !/^@|\$/.test(text));
}

const read = (path: string): string =>
  Deno.readTextFileSync(new URL(path, root));

Deno.test("each way to print a long secret is found", () => {
  const long = "sixteen_letters_";
  for (
    const code of [
      `distribution: { cookie: "${long}" }`,
      `const symmetric_key =\n  "${long}";`,
      `{"password": "${long}"}`,
      `{"id": "1", "key": "${long}"}`,
      `const cookie = process.env.COOKIE ?? "${long}";`,
      `iex --cookie ${long}`,
      `rookery --secret '${long}'`,
      `curl -u root:${long} https://host`,
      `COOKIE=${long} node main.ts`,
    ]
  ) {
    assert.deepEqual(longSecretsIn(code), [long], code);
    assert.deepEqual(longSecretsIn(code.replace(long, long.slice(1))), []);
  }
});

Deno.test("no example prints a secret that a node would accept on a network", () => {
  const pages = documents().filter(({ path }) => /^(README|docs)/.test(path));
  const programs = filesUnder(["docs/examples"], "")
    .filter((path) => !/lock|\.(png|svg|db)$/.test(path))
    .map((path) => ({ path, text: read(path) }));
  const comments = filesUnder(["mod.ts", "src"]).flatMap((path) =>
    examplesOf({ path, text: read(path).replace(/^ +\* ?/gm, "") })
      .map(({ code }) => ({ path, text: code }))
  );
  const groups = [pages, programs, comments];
  assert(groups.every(({ length }) => length > 20));
  const printed = groups.flat().flatMap(({ path, text }) =>
    longSecretsIn(text).map((secret) => `${path}: ${secret}`)
  );
  assert.deepEqual(printed, []);
});
