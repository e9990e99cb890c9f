import assert from "node:assert/strict";
import { commandsPage } from "../../docs/reference/generate_commands.ts";
import { helpDetails } from "../../src/cli/help_details.ts";
import { ran } from "./client_world.ts";

const read = (name: string) =>
  Deno.readTextFileSync(
    new URL(`../../docs/reference/${name}`, import.meta.url),
  );
const page = read("commands.md");

const denoOptions = [
  "--allow-net",
  "--allow-read",
  "--allow-sys",
  "--allow-write",
  "--global",
];

Deno.test("docs/reference/commands.md is current", () => {
  assert(page === commandsPage(), "Run deno task commands");
});

Deno.test("the help of a command ends with its details", async () => {
  for (const [name, paragraphs] of Object.entries(helpDetails)) {
    const text = (await helpOf(...name.split(" "))).replace(/\s+/g, " ");
    assert(text.endsWith(paragraphs.join(" ").replaceAll("\n", " ")), name);
  }
});

Deno.test("the manual lists every command and option, and no others", async () => {
  const help = await helpOf();
  const commands = commandsIn(help);
  assert(commands.length >= 9, commands.join());
  const known = new Set(definedIn(help));
  for (const command of commands) {
    assert(
      page.includes(`| [\`${command}\``),
      `${command} is not in the page`,
    );
    const text = await helpOf(command);
    assert.match(text, /\nExit codes: 0 /, command);
    assert.match(text, /\nExamples?:\n {2}deno run /, command);
    for (const option of definedIn(text)) known.add(option);
    for (const inner of commandsIn(text)) {
      const name = `${command} ${inner}`;
      assert(page.includes(`\`${name}`), `${name} is not in the page`);
      const text = await helpOf(command, inner);
      for (const option of definedIn(text)) known.add(option);
    }
  }
  const named = new Set(optionsIn(page));
  for (const option of known) {
    assert(named.has(option), `${option} is not in the page`);
  }
  for (const option of [...named, ...optionsIn(read("cli.md"))]) {
    assert(known.has(option) || denoOptions.includes(option), option);
  }
});

Deno.test("the help fits a terminal of 80 columns", async () => {
  for (const command of ["up", ...commandsIn(await helpOf())]) {
    const text = await helpOf(command);
    const inner = commandsIn(text).map((inner) => helpOf(command, inner));
    const lines = [text, ...await Promise.all(inner)].join("\n").split("\n");
    assert.deepEqual(lines.filter(({ length }) => length > 80), []);
  }
});

function commandsIn(help: string): readonly string[] {
  const [, list = ""] = help.split("\nCommands:\n");
  return [...list.split("\n\n")[0]!.matchAll(/^ {2}([a-z]+) /gm)]
    .map(([, name]) => name!);
}

async function helpOf(...command: readonly string[]): Promise<string> {
  const { code, out } = await ran(
    [...command, "--help"],
    () => Promise.reject(new Error("unexpected request")),
  );
  assert.equal(code, 0);
  return out.join("\n");
}

/** The options that a help text describes, each at the start of a line. */
function definedIn(help: string): readonly string[] {
  return [...help.matchAll(/^ {2}(--[a-z-]+)/gm)].map(([, option]) => option!);
}

function optionsIn(text: string): readonly string[] {
  return [...text.matchAll(/(?<![\w-])--[a-z][a-z-]*/g)].map(([option]) =>
    option
  );
}
