/**
 * `rookery completions <shell>`: prints a completion script, generated from the program's commands and options.
 *
 * @module
 */
import { type Command, Option } from "commander";
import { invocation } from "./invocation.ts";

const scripts = new Map<string, (all: readonly Words[]) => string>([
  ["bash", bash],
  // With bashcompinit, zsh runs the script for bash.
  ["zsh", (all) => `autoload -U +X bashcompinit && bashcompinit\n${bash(all)}`],
  ["fish", fish],
]);

export const shells: readonly string[] = [...scripts.keys()];

interface Words {
  /** The command; empty for the program itself. */
  readonly name: string;
  /** The command's options; for the program itself, also its commands. */
  readonly words: readonly (readonly [word: string, description: string])[];
}

export function addCompletions(program: Command): void {
  const command = program.command("completions")
    .description("Print a shell completion script")
    .argument("<shell>", shells.join(", "))
    .addHelpText(
      "after",
      `\nExit codes: 0 success, 2 usage error.\n\nExample:\n  ${invocation()} completions bash > /etc/bash_completion.d/rookery\n`,
    )
    .action((shell: string) => {
      const script = scripts.get(shell)?.(wordsOf(program));
      if (script !== undefined) return console.log(script);
      command.error(
        `error: unknown shell ${shell}. Shells: ${shells.join(", ")}`,
      );
    });
}

function wordsOf(program: Command): readonly Words[] {
  const own = optionsOf(program);
  const names = program.commands.map((command) =>
    [command.name(), command.summary() || command.description()] as const
  );
  return [
    { name: "", words: [...names, ...own] },
    ...program.commands.map((command) => ({
      name: command.name(),
      words: [
        ...command.commands.map((inner) =>
          [inner.name(), inner.description()] as const
        ),
        ...new Map([command, ...command.commands].flatMap(optionsOf)),
      ],
    })),
  ];
}

function optionsOf(command: Command): Words["words"] {
  const options = [...command.options, new Option("--help", "print help")];
  return options.map(({ long, description }) => [long!, description] as const);
}

function bash(all: readonly Words[]): string {
  const cases = all.filter(({ name }) => name !== "").map(({ name, words }) =>
    `    ${name}) words="${words.map(([word]) => word).join(" ")}" ;;`
  );
  const [program] = all;
  const first = program!.words.map(([word]) => word).join(" ");
  return `_rookery() {
  local words="${first}"
  case "\${COMP_WORDS[1]}" in
${cases.join("\n")}
  esac
  [ "$COMP_CWORD" -eq 1 ] && words="${first}"
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _rookery rookery`;
}

function fish(all: readonly Words[]): string {
  return all.flatMap(({ name, words }) => {
    const when = name === ""
      ? "__fish_use_subcommand"
      : `__fish_seen_subcommand_from ${name}`;
    return words.map(([word, description]) => {
      const quoted = description.replaceAll(/[\\']/g, "\\$&");
      const completed = word.startsWith("--")
        ? `-l ${word.slice(2)}`
        : `-a ${word}`;
      return `complete -c rookery -n '${when}' ${completed} -d '${quoted}'`;
    });
  }).join("\n");
}
