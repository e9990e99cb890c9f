import assert from "node:assert/strict";
import { documentationOf } from "../../docs/site/deno_doc.ts";
import { documents } from "./documents.ts";
import { root } from "./source.ts";

const all = documents();

/** What `deno doc --json` says of an export, as far as it is used here. */
interface Export {
  readonly name: string;
  readonly declarations: readonly {
    readonly kind: string;
    readonly location: { readonly filename: string };
    readonly jsDoc?: {
      readonly doc?: string;
      readonly tags?: readonly { kind: string; doc?: string }[];
    };
  }[];
}

const modules = [
  "mod.ts",
  "src/client/mod.ts",
  "src/durable/mod.ts",
  "src/otp/public.ts",
  "src/serve/mod.ts",
];
const documentation = documentationOf<{ symbols: Export[] }>(modules);
const current = exportsOf("mod.ts");

Deno.test("each function and class of rookery, serve and client has an example that uses it", () => {
  const callable = [
    ...current,
    ...exportsOf("src/serve/mod.ts"),
    ...exportsOf("src/client/mod.ts"),
  ]
    .filter(({ declarations }) =>
      ["function", "class", "variable"].includes(declarations[0]!.kind)
    );
  assert(callable.length > 20);
  const lacking = callable.filter(({ name, declarations }) => {
    // `deno task check` compiles both kinds of block.
    const example = new RegExp(`\`\`\`ts( ignore)?\\n[^]*\\b${name}\\b`);
    return !declarations[0]!.jsDoc?.tags?.some(({ kind, doc = "" }) =>
      kind === "example" && example.test(doc)
    );
  });
  assert.deepEqual(lacking.map(({ name }) => name), []);
});

Deno.test("rookery's exports are declared under their own names, which the compiler prints", () => {
  const renamed = current.filter(({ name, declarations }) =>
    !declares(new URL(declarations[0]!.location.filename), name)
  );
  assert.deepEqual(renamed.map(({ name }) => name), []);
});

Deno.test("internals are marked as advanced, and no guide imports one", () => {
  const advanced = ["src/otp/public.ts", "src/durable/mod.ts"].flatMap(
    exportsOf,
  )
    .filter(({ declarations }) =>
      declarations[0]!.jsDoc?.doc?.startsWith("Advanced.")
    )
    .map(({ name }) => name);
  for (const name of ["ChildEnded", "Ledger", "Letter"]) {
    assert(advanced.includes(name), name);
  }
  const imported = all.filter(({ path }) => path.startsWith("docs/guides/"))
    .flatMap(({ text }) =>
      text.match(/\w+(?=[\w\s,]*\} from "rookery\/(otp|durable)")/g) ?? []
    );
  assert(imported.includes("supervisor"));
  assert.deepEqual(imported.filter((name) => advanced.includes(name)), []);
});

Deno.test("a link to a doc comment leads to the file that declares its subject", () => {
  const named =
    /\[`(?<name>\w+(?:\.(?!ts`)\w+)?)`\]\((?<file>[./]+src\/\S+\.ts)\)/g;
  const titled = /\]\((?<file>\S+\.ts) "(?<name>[\w.]+)"\)/g;
  const links = all.filter(({ path }) =>
    /^docs\/(guides|reference|upgrading)/.test(path)
  ).flatMap(({ path, text }) =>
    [...text.matchAll(named), ...text.matchAll(titled)].map(({ groups }) => ({
      path,
      file: groups!.file!,
      name: groups!.name!,
    }))
  );
  assert(links.length > 50);
  const wrong = links.filter(({ path, file, name }) =>
    !declares(new URL(file, new URL(path, root)), name)
  );
  assert.deepEqual(wrong, []);
});

/** Whether the file declares a name such as `WorkPolicy` or `WorkPolicy.attempts`. */
function declares(file: URL, name: string): boolean {
  const [owner, member] = name.split(".");
  const rest = member ? `[^]*?^ +(readonly )?${member}\\b` : "";
  return new RegExp(`^export (async )?\\w+ ${owner}\\b${rest}`, "m").test(
    Deno.readTextFileSync(file),
  );
}

function exportsOf(path: string): readonly Export[] {
  return documentation.get(path)!.symbols;
}
