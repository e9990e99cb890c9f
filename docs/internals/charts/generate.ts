/**
 * Draws every machine in actors/, and the supervisor's, as a page beside its source file, and writes an index
 * of them: `deno task charts`.
 *
 * @module
 */
import { posix } from "node:path";
import { branches, rootStrategy } from "../../../actors/root.ts";
import { type ChartNode, chartOf } from "../../../src/inspector/chart/chart.ts";
import { guardText } from "../../../src/inspector/chart/guard.ts";
import { triggerText } from "../../../src/inspector/chart/trigger.ts";
import { mermaidOf } from "../../../src/inspector/chart/mermaid.ts";
import { type Logic, supervisor } from "../../../src/otp/mod.ts";

const root = new URL("../../../", import.meta.url);

/** A machine and what its file says of it. */
interface Drawn {
  readonly chart: ChartNode;
  /** Path of its file from the root of the project. */
  readonly source: string;
  /** The comment that the file opens with. */
  readonly about: string;
}

/** All pages as they should be, by their paths from the root of the project. */
export async function drawings(): Promise<ReadonlyMap<string, string>> {
  const drawn = [...await drawnActors(), drawnSupervisor()];
  return new Map([
    ["actors/README.md", indexPage(drawn)],
    ...drawn.map((machine): [string, string] => [
      pageOf(machine),
      machinePage(machine),
    ]),
  ]);
}

function pageOf({ source }: Drawn): string {
  return source.replace(/\.ts$/, ".md");
}

async function drawnActors(): Promise<Drawn[]> {
  const drawn: Drawn[] = [];
  for (const source of filesIn("actors")) {
    if (!source.endsWith(".ts")) continue;
    const exports: Record<string, unknown> = await import(
      new URL(source, root).href
    );
    for (const [name, machine] of Object.entries(exports)) {
      const chart = name.endsWith("Machine") && chartOf(machine as Logic);
      if (chart) drawn.push({ chart, source, about: aboutOf(source) });
    }
  }
  return drawn;
}

/** All files below a folder, folder by folder. */
function filesIn(folder: string): readonly string[] {
  const entries = [...Deno.readDirSync(new URL(`${folder}/`, root))]
    .sort((a, b) => a.name < b.name ? -1 : 1);
  return entries.flatMap(({ name, isDirectory }) =>
    isDirectory ? filesIn(`${folder}/${name}`) : [`${folder}/${name}`]
  );
}

function drawnSupervisor(): Drawn {
  const source = "src/otp/supervisor.ts";
  const logic = supervisor({ id: "supervisor", strategy: "one_for_one" });
  return { chart: chartOf(logic)!, source, about: aboutOf(source) };
}

/** The headings of the index, by the folder in actors/. */
const parts: Readonly<Record<string, string>> = {
  topology: "Discovery",
  overlay: "Overlays",
  distribution: "The distribution",
  durable: "Durable actors",
};

/** `tests/actors/overlay/sequence_test.ts` compares its arrows with a run. */
const wayOfAnEvent = `sequenceDiagram
  participant publisher as client
  box Node A
    participant bridgeA as bridge
    participant streamsA as streams
    participant multicastA as multicast
  end
  box Node B
    participant multicastB as multicast
    participant streamsB as streams
    participant bridgeB as bridge
  end
  participant subscriber as client
  publisher-->>bridgeA: datagram over loopback
  bridgeA->>streamsA: batch.received
  streamsA->>multicastA: frames.send
  multicastA-->>multicastB: datagram to the group
  multicastB->>streamsB: batch.received
  streamsB->>bridgeB: frames.send
  bridgeB-->>subscriber: datagram over loopback`;

/** Draws the root, and a line for each branch with when it exists and what it does. */
function rootTree(): string {
  const entries = Object.entries(branches);
  const lines = entries.map(([id, { exists, job }], at) => {
    const twig = at === entries.length - 1 ? "└──" : "├──";
    return `${twig} ${id.padEnd(14)}${job} (${exists})`;
  });
  return ["root".padEnd(18) + rootStrategy, ...lines].join("\n");
}

function indexPage(drawn: readonly Drawn[]): string {
  const byPart = Map.groupBy(
    drawn.filter((machine) => !isOnlyDrawn(machine)),
    ({ source }) => parts[source.split("/")[1]!] ?? "Others",
  );
  const lines = [...Object.values(parts), "Others"]
    .map((part) => `- **${part}:** ${linksTo(byPart.get(part)!)}`);
  return `${notice}# The machines

## The tree

A node is a supervision tree. [root.ts](root.ts) declares its branches, and
[Architecture](../docs/internals/architecture.md#the-supervision-tree) shows the actors in each.

\`\`\`text
${rootTree()}
\`\`\`

## The way of an event

A client publishes an event in a multicast overlay, and a client of another node receives it. Solid arrows are messages
between actors. Dotted ones are UDP datagrams, which reach an actor as \`frames.received\`. Acknowledgements are left out.

\`\`\`mermaid
${wayOfAnEvent}
\`\`\`

[bridge](overlay/bridge.md), [streams](overlay/streams.md) and [multicast](overlay/multicast.md) each list all their messages,
and the functions that send them.

## The charts

${lines.join("\n")}

Nothing runs ${
  linksTo(drawn.filter(isOnlyDrawn))
}. They draw the states of plain code, whose transitions the tests check
against them.

In the drawings, boxes are states, and arrows are labelled \`event [guard] / actions\`. \`after\` is the time spent in
the state. \`always\` applies as soon as its guard holds. If an event has several arrows, the first one whose guard
holds applies, in the order of the tables. An arrow without a guard comes last. Inner states come before outer ones.
`;
}

/** The comment of such a machine says why nothing runs it. */
function isOnlyDrawn({ about }: Drawn): boolean {
  return /^No \w+ runs this machine/m.test(about);
}

function linksTo(machines: readonly Drawn[]): string {
  return machines.map((machine) => {
    const link = posix.relative("/actors", `/${pageOf(machine)}`);
    return `[${machine.chart.id}](${link})`;
  }).join(", ");
}

function machinePage({ chart, source, about }: Drawn): string {
  return `${notice}# ${chart.id}

${about}

Source: [${source}](${posix.basename(source)})

\`\`\`mermaid
${mermaidOf(chart)}\`\`\`

| state | | tags |
| --- | --- | --- |
${statesOf(chart).map(stateRow).join("\n")}
${orderTable(chart)}`;
}

/** The drawing has every transition, but can't show which of several guards is tried first. */
function orderTable(chart: ChartNode): string {
  const rows = [chart, ...statesOf(chart)].flatMap(orderRows);
  if (rows.length === 0) return "";
  return `
| in | on | guards, in order |
| --- | --- | --- |
${rows.join("\n")}
`;
}

const notice =
  "<!-- Made by `deno task charts`. Change the machine, not this page. -->\n\n";

function stateRow({ id, description = "", tags }: ChartNode): string {
  return row(id, description, tags.join(", "));
}

function orderRows({ id, transitions }: ChartNode): string[] {
  const byTrigger = Map.groupBy(
    transitions,
    ({ trigger }) => triggerText(trigger),
  );
  return [...byTrigger]
    .filter(([, choices]) => choices.filter(({ guard }) => guard).length > 1)
    .map(([trigger, choices]) => {
      const guards = choices.map(({ guard }) =>
        guard ? guardText(guard) : "otherwise"
      );
      return row(id, trigger, guards.join(", "));
    });
}

function statesOf({ states }: ChartNode): ChartNode[] {
  return states.flatMap((state) => [state, ...statesOf(state)]);
}

function row(...cells: readonly string[]): string {
  const texts = cells.map((text) =>
    text.replace(/[|*]/g, "\\$&").replaceAll("\n", " ")
  );
  return `| ${texts.join(" | ")} |`;
}

/** What the comment says that a file opens with, without its tags. */
function aboutOf(source: string): string {
  const text = Deno.readTextFileSync(new URL(source, root));
  const comment = /^\/\*\*([^]*?)\*\//.exec(text)?.[1] ?? "";
  return comment.replace(/^ \* ?/gm, "").split(/^@/m)[0]!.trim();
}

if (import.meta.main) {
  const pages = await drawings();
  for (const name of filesIn("actors")) {
    if (name.endsWith(".md") && !pages.has(name)) {
      Deno.removeSync(new URL(name, root));
    }
  }
  for (const [name, text] of pages) {
    Deno.writeTextFileSync(new URL(name, root), text);
  }
}
