/**
 * Writes docs/reference/commands.md from the help of the commands: `deno task commands`.
 *
 * @module
 */
import { type Command, Help, type Option } from "commander";
import { addCommands } from "../../src/cli/commands/mod.ts";
import { helpDetails } from "../../src/cli/help_details.ts";
import { commandLine } from "../../src/cli/program.ts";
import { realClock } from "../../src/ports/clock.ts";
import { anchorOf } from "../site/anchor.ts";

type Named = readonly [name: string, command: Command];

const help = new Help();

/** An option that at least so many commands have, with the same help, is explained only once. */
const sharersMin = 5;

export function commandsPage(): string {
  const program = commandLine(unused);
  addCommands({
    program,
    clock: realClock,
    setExitCode: unused,
    send: unused,
    findNodes: unused,
  });
  const commands = commandsBelow(program);
  const sections = [["up", program] as const, ...commands];
  const shared = sharedRows(sections);
  const rows = commands.map(([name, command]) =>
    row(
      `[\`${name}\`](#${anchorOf(name)})`,
      help.subcommandDescription(command),
    )
  );
  return `<!-- Made by \`deno task commands\`. Change the help in src/cli, not this page. -->

# Commands and options

[Command line](cli.md) explains exit codes, permissions, secrets and JSON. \`rookery help COMMAND\` and \`--help\` print these texts.

${table("Command", [row("[`up`](#up), or none", "Start a node"), ...rows])}

## Shared options

Each command says which of these it takes.

${table("Option", [...shared])}

${sections.map((named) => section(named, shared)).join("\n\n")}
`;
}

function unused(): never {
  throw new Error("Generating the page must not run a command");
}

function commandsBelow(parent: Command, prefix = ""): Named[] {
  return parent.commands.flatMap((command): Named[] => {
    const name = prefix + command.name();
    return [[name, command], ...commandsBelow(command, `${name} `)];
  });
}

/** The rows of the options that many commands have in common. */
function sharedRows(commands: readonly Named[]): ReadonlySet<string> {
  const rows = commands.flatMap(([, command]) =>
    visibleOptions(command).map(optionRow)
  );
  return new Set(
    rows.filter((one) =>
      rows.filter((other) => other === one).length >= sharersMin
    ),
  );
}

function visibleOptions(command: Command): Option[] {
  return command.options.filter(({ hidden }) => !hidden);
}

function section([name, command]: Named, shared: ReadonlySet<string>): string {
  const options = visibleOptions(command);
  const isShared = (option: Option) => shared.has(optionRow(option));
  const sharedFlags = options.filter(isShared).map(({ long }) => `\`${long}\``);
  const argumentRows = command.registeredArguments.map((argument) =>
    row(`\`${argument.name()}\``, help.argumentDescription(argument))
  );
  const groups = Map.groupBy(
    options.filter((option) => !isShared(option)),
    ({ helpGroupHeading }) => helpGroupHeading ?? "",
  );
  return [
    `## ${name}`,
    `\`rookery ${name} ${command.parent ? command.usage() : "[options]"}\``,
    escaped(command.description()).replace(/\.?$/, "."),
    table("Argument", argumentRows),
    ...[...groups].flatMap((
      [heading, options],
    ) => [heading, table("Option", options.map(optionRow))]),
    sharedFlags.length > 0 &&
    `[Shared options](#shared-options): ${sharedFlags.join(", ")}.`,
    ...helpDetails[name] ?? [],
  ].filter(Boolean).join("\n\n");
}

function optionRow(option: Option): string {
  return row(`\`${option.flags}\``, help.optionDescription(option));
}

function table(title: string, rows: readonly string[]): string {
  if (rows.length === 0) return "";
  return [`| ${title} | Meaning |`, "| --- | --- |", ...rows].join("\n");
}

function row(name: string, meaning: string): string {
  return `| ${name} | ${escaped(meaning).replaceAll("|", "\\|")} |`;
}

/** Outside of code, Markdown would take `<` for HTML and `*` for emphasis. */
function escaped(text: string): string {
  return text.replace(/(`[^`]*`)|[<*]/g, (sign, code) => code ?? `\\${sign}`);
}

if (import.meta.main) {
  Deno.writeTextFileSync(
    new URL("commands.md", import.meta.url),
    commandsPage(),
  );
}
