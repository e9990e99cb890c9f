/**
 * The CPU time of `deno check` in Start's project, with the built package and with a clone, against a plain XState project.
 * Each round checks new folders, because Deno caches results by path. `ONLY=built` leaves out the clone.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { root } from "./released.ts";
import { median, roundsOr, type Row } from "./table.ts";

const plainFiles: Readonly<Record<string, string>> = {
  "deno.json": JSON.stringify({ imports: { xstate: "npm:xstate@5" } }),
  "counter.ts": `
    import { assign, setup } from "xstate";
    export const counter = setup({
      types: { context: {} as { count: number }, events: {} as { type: "add"; n: number } },
    }).createMachine({
      context: { count: 0 },
      on: { add: { actions: assign({ count: ({ context, event }) => context.count + event.n }) } },
    });`,
  "host.ts": `
    import process from "node:process";
    import { createActor } from "xstate";
    import { counter } from "./counter.ts";
    const actor = createActor(counter).start();
    actor.send({ type: "add", n: 5 });
    process.on("SIGINT", () => actor.stop());`,
};

/** The commands whose `new` creates each project. */
const commands = { built: "dist/npm/rookery.js", clone: "main.ts" };

export async function run(): Promise<readonly Row[]> {
  deno(root, "task", "npm");
  const samples: Row[] = [];
  for (let round = 0; round < roundsOr(5); round++) {
    const plain = await checkTimes((folder) => {
      for (const [name, text] of Object.entries(plainFiles)) {
        Deno.writeTextFileSync(`${folder}/${name}`, text);
      }
    });
    for (const [kind, command] of Object.entries(commands)) {
      if (kind !== (Deno.env.get("ONLY") ?? kind)) continue;
      const own = await checkTimes((folder) =>
        deno(folder, "run", "-A", root + command, "new", ".")
      );
      for (const when of ["first", "edited"] as const) {
        samples.push(
          { name: `plain XState, ${when}`, value: plain[when], unit: "s" },
          {
            name: `${kind} / plain, ${when}`,
            value: own[when] / plain[when],
            unit: "",
          },
        );
      }
    }
  }
  return [...Map.groupBy(samples, ({ name }) => name).values()].map((rows) => ({
    ...rows[0]!,
    value: median(rows.map(({ value }) => value)),
  }));
}

/** The CPU seconds of a new project's first check, and of the check after an edit. Downloads don't count. */
async function checkTimes(
  create: (folder: string) => void,
): Promise<{ first: number; edited: number }> {
  const folder = await Deno.makeTempDir();
  try {
    create(folder);
    deno(folder, "install", "--entrypoint", "host.ts");
    const first = checkSeconds(folder);
    await Deno.writeTextFile(
      `${folder}/counter.ts`,
      "\nexport const edited = true;\n",
      { append: true },
    );
    return { first, edited: checkSeconds(folder) };
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

function checkSeconds(cwd: string): number {
  const script = 'TIMEFORMAT="%U %S"; { time "$0" check --quiet; } 2>&1';
  const printed = execFileSync("bash", ["-c", script, Deno.execPath()], {
    cwd,
    encoding: "utf8",
  });
  const [user, system] = printed.split(" ").map(Number);
  return user! + system!;
}

function deno(cwd: string, ...args: string[]): void {
  execFileSync(Deno.execPath(), ["--quiet", ...args], { cwd });
}
