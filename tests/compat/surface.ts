/**
 * Lists what programs can rely on in a checkout. As a program, prints that for the current folder.
 *
 * @module
 */
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";
import ts from "typescript";

/** A subject, such as `command doctor`, and one of its names, such as `--json`. */
export type Entry = readonly [subject: string, name: string];

/** Levels of unnamed types within an exported one. */
const depthMax = 3;

export async function surfaceOf(root: URL): Promise<Entry[]> {
  const schema = ["docs/reference", "docs"]
    .map((folder) => new URL(`${folder}/settings.schema.json`, root))
    .find((url) => existsSync(url))!;
  return [
    ...exportsOf(root),
    ...fieldsOf("settings", JSON.parse(readFileSync(schema, "utf8"))),
    ...await flagsOf(root, []),
    ...await servedBy(root),
  ];
}

/** Writes one line for each subject. */
export function textOf(entries: readonly Entry[]): string {
  return [...Map.groupBy(entries, ([subject]) => subject)]
    .map(([subject, all]) => {
      const names = new Set(all.map(([, name]) => name).sort());
      return `${subject}: ${[...names].join(" ")}`;
    }).sort().join("\n");
}

export function entriesIn(text: string): Entry[] {
  return text.trim().split("\n").flatMap((line) => {
    const [subject, names] = line.split(": ");
    return names!.split(" ").map((name): Entry => [subject!, name]);
  });
}

/** Exports, with their methods, fields and possible values. Events are unions, with a subject for each `type`. */
function* exportsOf(root: URL): Generator<Entry> {
  const config = JSON.parse(readFileSync(new URL("deno.json", root), "utf8"));
  const modules = Object.entries<string>(config.exports).map((
    [name, path],
  ) => ({
    name: name.replace(".", "rookery"),
    file: fileURLToPath(new URL(path, root)),
  }));
  const program = ts.createProgram(modules.map(({ file }) => file), {
    lib: ["lib.esnext.d.ts"],
    // The types of some settings are inferred from their schemas.
    paths: {
      valibot: [
        createRequire(import.meta.url).resolve("valibot").replace(
          /cjs$/,
          "d.cts",
        ),
      ],
    },
  });
  const checker = program.getTypeChecker();

  for (const { name, file } of modules) {
    const module = checker.getSymbolAtLocation(program.getSourceFile(file)!)!;
    for (const exported of checker.getExportsOfModule(module)) {
      const isAlias = exported.flags & ts.SymbolFlags.Alias;
      const symbol = isAlias ? checker.getAliasedSymbol(exported) : exported;
      const subject = `${name} ${exported.name}`;
      if (symbol.flags & ts.SymbolFlags.Value) {
        yield [`${name} values`, exported.name];
        yield* membersOf(
          `${subject} static`,
          checker.getTypeOfSymbol(symbol),
          1,
        );
      }
      if (symbol.flags & ts.SymbolFlags.Type) {
        yield [`${name} types`, exported.name];
        yield* membersOf(
          subject,
          checker.getDeclaredTypeOfSymbol(symbol),
          depthMax,
        );
      }
      if (
        symbol.flags & (ts.SymbolFlags.Interface | ts.SymbolFlags.TypeAlias)
      ) {
        // What a program needs to implement the type. The first name keeps the line of a type that requires nothing.
        yield [`${subject} requires`, "-"];
        const type = checker.getDeclaredTypeOfSymbol(symbol);
        for (const member of type.getProperties().filter(isPublic)) {
          if (member.flags & ts.SymbolFlags.Optional) continue;
          yield [`${subject} requires`, nameOf(member)];
        }
      }
    }
  }

  function* membersOf(
    subject: string,
    type: ts.Type,
    depth: number,
  ): Generator<Entry> {
    for (const variant of type.isUnion() ? type.types : [type]) {
      if (variant.isStringLiteral()) {
        yield [subject, encodeURI(`'${variant.value}'`)];
      }
      if (depth === 0) continue;
      const tag = variant.getProperty("type");
      const tags = tag ? literalsOf(checker.getTypeOfSymbol(tag)) : [];
      const owners = tags.length
        ? tags.map((one) => `${subject}(${one})`)
        : [subject];
      for (const owner of owners) {
        for (const member of variant.getProperties().filter(isPublic)) {
          yield [owner, nameOf(member)];
          if (member === tag) continue;
          const inner = checker.getTypeOfSymbol(member).getNonNullableType();
          yield* membersOf(
            `${owner}.${member.name}`,
            inner,
            inner.isUnion() ? 0 : depth - 1,
          );
        }
      }
    }
  }

  function isPublic({ name, declarations = [] }: ts.Symbol): boolean {
    return !name.startsWith("#") &&
      declarations.some((declaration) =>
        !declaration.getSourceFile().isDeclarationFile
      );
  }
}

/** The name of a member, without the number that TypeScript gives a symbol. */
function nameOf({ name }: ts.Symbol): string {
  return name.replace(/^__(@\w+)@\d+$/, "$1");
}

function literalsOf(type: ts.Type): string[] {
  return (type.isUnion() ? type.types : [type])
    .flatMap((one) => one.isStringLiteral() ? [one.value] : []);
}

/** The properties, allowed values, defaults and parameters anywhere in a JSON schema or an OpenAPI operation. */
function* fieldsOf(
  subject: string,
  schema: unknown,
  whole: unknown = schema,
): Generator<Entry> {
  if (typeof schema !== "object" || schema === null) return;
  const word = (value: unknown): string =>
    JSON.stringify(value).replaceAll(" ", "_");
  if ("in" in schema && "name" in schema) {
    yield [`${subject} ${schema.in}`, `${schema.name}`];
  }
  for (const [key, value] of Object.entries(schema)) {
    if (key === "properties") {
      for (const name of Object.keys(value)) {
        yield [subject, name];
        yield* fieldsOf(`${subject}.${name}`, value[name], whole);
      }
    } else if (key === "$ref") {
      const target = String(value).split("/").slice(1)
        .reduce((parent, name) => Object(parent)[name], whole);
      yield* fieldsOf(subject, target, whole);
    } else if (key === "enum" || key === "const") {
      for (const one of [value].flat()) yield [subject, word(one)];
    } else if (key === "default") yield [subject, `default=${word(value)}`];
    else if (!/^(\$defs|[45]\d\d)$/.test(key)) {
      yield* fieldsOf(subject, value, whole);
    }
  }
}

/** The flags and subcommands that the help lists. */
async function flagsOf(
  root: URL,
  command: readonly string[],
): Promise<Entry[]> {
  const { run } = await import(new URL("src/cli/program.ts", root).href);
  const { log } = console;
  let help = "";
  console.log = (text) => help += `${text}\n`;
  await run([...command, "--help"]).finally(() => console.log = log);

  const subject = ["command", ...command].join(" ");
  const entries = [...help.matchAll(/^ {2}(?:-\w, )?(--[\w-]+)/gm)]
    .map(([, flag]): Entry => [subject, flag!]);
  const [lists] = help.split(/^Examples?:/m);
  for (
    const [, name] of lists!.matchAll(
      /^ {2}(?!help)([a-z]+)(?: [<[]\S+)* {2}/gm,
    )
  ) {
    // Arguments are listed like commands.
    if (
      new RegExp(`^Usage: .*[<[]${name}\\b`).test(help) || command.length > 1
    ) continue;
    entries.push([subject, name!], ...await flagsOf(root, [...command, name!]));
  }
  return entries;
}

/** The routes and metrics of a node that has a peer and an overlay. */
async function servedBy(root: URL): Promise<Entry[]> {
  const { startNode } = await import(new URL("mod.ts", root).href);
  const { simulation } = await import(new URL("src/sim/mod.ts", root).href);
  const sim = simulation({ seed: 1 });
  const token = "x".repeat(32);
  const starting = ["10.0.0.1", "10.0.0.2"].map((host) =>
    startNode(
      {
        name: `node@${host}`,
        distribution: { cookie: "test" },
        overlays: {
          office: {
            port: 6666,
            symmetric_key: token,
            multicast: { ip: "239.255.1.1" },
          },
        },
        http: { read_token: token },
      },
      sim.host(host),
      () => {},
    )
  );
  for (let second = 0; second < 10; second++) {
    sim.advance(1_000);
    await new Promise((resolve) => setTimeout(resolve));
  }
  await using node = await starting[0];
  await using peer = await starting[1];
  const headers = { authorization: `Bearer ${token}` };
  const get = (path: string, from = node): Promise<Response> =>
    from.http.fetch(new Request(`http://localhost${path}`, { headers }));

  const entries: Entry[] = [];
  const document = await (await get("/openapi.json")).json();
  for (const [path, operations] of Object.entries<object>(document.paths)) {
    for (const [method, operation] of Object.entries(operations)) {
      const subject = `route ${method} ${path}`;
      for (const status of Object.keys(operation.responses)) {
        if (status < "400") entries.push([subject, status]);
      }
      entries.push(...fieldsOf(subject, operation, document));
    }
  }
  // Only the node that dialed has samples of that.
  const metrics = await (await get("/metrics")).text() +
    await (await get("/metrics", peer)).text();
  for (const line of metrics.split("\n")) {
    const [, name, type] = /^# TYPE (\w+) (\w+)/.exec(line) ?? [];
    if (name) entries.push([`metric ${name}`, type!]);
    for (const [, label] of line.matchAll(/[{,](\w+=)"/g)) {
      entries.push([`metric ${line.split("{")[0]}`, label!]);
    }
  }
  return entries;
}

if (import.meta.main) {
  console.log(textOf(await surfaceOf(pathToFileURL(`${Deno.cwd()}/`))));
}
