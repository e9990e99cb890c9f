/**
 * Removes the declarations that no export refers to, from files that TypeScript has written.
 *
 * Their layout is regular, so patterns suffice: each statement begins a line with a keyword, and no other line does.
 * tests/npm type-checks the result, which would show a missing declaration.
 *
 * @module
 */
import { posix } from "node:path";

/** A top-level statement, with the comments before it. An import or an export with several names is one for each name. */
interface Statement {
  readonly text: string;
  /** The name that it declares or imports. */
  readonly local?: string;
  /** The name that it exports; `*` for all names of another file. */
  readonly exported?: string;
  /** The names in its own file that it refers to. */
  readonly uses?: readonly string[];
  /** The specifiers and names of what it refers to in other files. The name `*` stands for all exports. */
  readonly imports?: readonly (readonly [string, string])[];
}

/** The only package that the declarations may import. */
const peer = "xstate";

const comments = String.raw`(?:/[/*].*\n(?: \*.*\n)*)*`;
const start = "(?:import|export|declare|interface|type) ";

/** Captures the comments before a statement, and its code. The members of a union may have unindented comments. */
const statement = new RegExp(
  String.raw`^(${comments})(${start}.*\n(?:(?!${comments}${start}).*\n)*)`,
  "gm",
);

const stringOrComment =
  /"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|\/\*[^]*?\*\/|\/\/.*/g;

/** Leaves out the names of members and parameters. */
const reference = /(?<![\w$#]|[^.]\.)[A-Za-z_$][\w$]*(?![\w$]|\??[:(])/g;

/**
 * Returns the text of each file that the exports of `entries` need, by the path of its source.
 *
 * @param read Returns the declarations of a source file.
 * @throws If an export refers to a package that users may not have.
 */
export function prune(
  entries: readonly string[],
  read: (path: string) => string,
): ReadonlyMap<string, string> {
  const files = new Map<string, readonly Statement[]>();
  const kept = new Set<Statement>();
  /** Each `export *` through which only some names are needed. */
  const passing = new Set<Statement>();
  const statementsIn = (path: string): readonly Statement[] =>
    files.getOrInsertComputed(path, () => parse(read(path)));

  function keep(path: string, statement: Statement): void {
    if (kept.has(statement)) return;
    kept.add(statement);
    const { uses = [], imports = [] } = statement;
    for (const other of statementsIn(path)) {
      if (other.local && uses.includes(other.local)) keep(path, other);
    }
    for (const [specifier, name] of imports) {
      if (specifier === peer) continue;
      if (!specifier.startsWith(".")) {
        throw new Error(
          `A public type in ${path} refers to ${specifier}, which users may not have. Write the type without it`,
        );
      }
      keepExport(posix.join(path, "..", specifier), name);
    }
  }

  /** Returns whether the file exports the name. */
  function keepExport(path: string, name: string): boolean {
    let isFound = false;
    for (const statement of statementsIn(path)) {
      const { exported, imports = [] } = statement;
      if (exported && (name === "*" || name === exported)) {
        keep(path, statement);
        isFound = true;
      } else if (exported === "*") {
        const source = posix.join(path, "..", imports[0]![0]);
        if (!keepExport(source, name)) continue;
        passing.add(statement);
        isFound = true;
      }
    }
    return isFound;
  }

  for (const entry of entries) keepExport(entry, "*");
  const needed = kept.union(passing), texts = new Map<string, string>();
  for (const [path, statements] of files) {
    const text = statements.filter((it) => needed.has(it))
      .map((it) => it.text).join("")
      .replace(/((?:from |import\()"\.[^"]*)\.ts"/g, '$1.js"');
    // Without this statement, a declaration file exports all of its names.
    if (text) texts.set(path, `${text}export {};\n`);
  }
  return texts;
}

function parse(file: string): readonly Statement[] {
  return [...file.matchAll(statement)].flatMap(([, comments, code]) =>
    statementsOf(comments!, code!)
  );
}

function statementsOf(comments: string, code: string): readonly Statement[] {
  const [, keyword, type = "", list, all, from = "", specifier] =
    /^(import|export) (type )?(?:\{([^}]*)\}|(\*(?: as \w+)?|\w+))( from "(.*?)".*)?;\n$/
      .exec(code) ?? [];
  if (!keyword) return [declarationOf(comments, code)];
  const items = all ? [all] : list!.replace(stringOrComment, "").split(",");
  return items.map((it) => it.trim()).filter(Boolean).map((item, at) => {
    const [name = "", alias = name] = item.replace(/^type /, "").split(" as ");
    const clause = all ?? `{ ${item} }`;
    return {
      text: `${at === 0 ? comments : ""}${keyword} ${type}${clause}${from};\n`,
      [keyword === "import" ? "local" : "exported"]: alias,
      ...specifier ? { imports: [[specifier, name]] } : { uses: [name] },
    };
  });
}

function declarationOf(comments: string, code: string): Statement {
  const [, isExported, local] =
    /^(export )?(?:declare )?(?:abstract )?(?:class|const|function|interface|let|namespace|type) ([\w$]+)/
      .exec(code) ?? [];
  const inline = code.matchAll(
    /(?<!^\s*\/?\*.*)\bimport\("(.*?)"\)(?:\.([\w$]+))?/gm,
  );
  return {
    text: comments + code,
    local,
    exported: isExported && local,
    uses: code.replace(stringOrComment, " ").match(reference) ?? [],
    imports: [...inline].map(([, specifier, name = "*"]) => [specifier!, name]),
  };
}
