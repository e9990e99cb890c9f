/**
 * A page for each folder of docs/examples, with its README and the code of its files.
 *
 * @module
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { posix } from "node:path";
import { anchorOf } from "./anchor.ts";

const folder = new URL("../examples/", import.meta.url);

export const examples: readonly string[] = readdirSync(folder).sort();

export function examplePage(name: string): string {
  const sections = filesIn(`${name}/`).map((path) => {
    const code = readFileSync(new URL(path, folder), "utf8");
    const ending = path.split(/[./]/).at(-1)!.toLowerCase();
    const language = ending === "service" ? "ini" : ending;
    // Four marks, because the code may have a block with three.
    const fence = "````";
    return `## \`${
      path.slice(name.length + 1)
    }\`\n\n${fence}${language}\n${code}${fence}\n`;
  });
  return [
    `# ${name}\n`,
    `These files are in \`docs/examples/${name}\` of the repository.\n`,
    readmeOf(name),
    ...sections,
  ].join("\n");
}

/** The example's README, if it has one, without its title. Its links start from the page, which is one folder higher. */
function readmeOf(name: string): string {
  const file = new URL(`${name}/README.md`, folder);
  if (!existsSync(file)) return "";
  return readFileSync(file, "utf8").replace(/^# .*\n/, "")
    .replace(/(?<=\]\()[\w./-]+(?=[)# ])/g, (link) => posix.join(name, link));
}

/**
 * The address of a file or folder, such as `examples/chat/chat.ts`.
 *
 * @throws If the site doesn't show it.
 */
export function placeOfExample(path: string): string {
  const [, name = "", ...inside] = path.split("/");
  const file = inside.join("/");
  if (
    !examples.includes(name) ||
    file && !filesIn(`${name}/`).includes(`${name}/${file}`)
  ) {
    throw new Error(`A page links to docs/${path}, which is no example`);
  }
  const anchor = anchorOf(file);
  return `/examples/${name}.md${anchor && `#${anchor}`}`;
}

/** Source files, without what running an example leaves behind. */
function filesIn(path: string): string[] {
  return readdirSync(new URL(path, folder), { withFileTypes: true })
    .filter(({ name }) => !/^(\.|node_modules$|dist$)/.test(name))
    .flatMap((entry) =>
      entry.isDirectory() ? filesIn(`${path}${entry.name}/`) : path + entry.name
    )
    .filter((file) =>
      /\.(tsx?|svelte|vue|exs|py|html|css|yaml|service)$|Dockerfile$/.test(file)
    )
    .sort();
}
