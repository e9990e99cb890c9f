/**
 * docs/start.md, followed step by step with Deno. tests/npm has the installation for Node and Bun.
 *
 * @module
 */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { modules } from "../../src/npm/manifest.ts";
import { needs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";
import { commitAll } from "../support/repository.ts";
import { isFullRun } from "../support/sim_scenario.ts";

const root = new URL("../../", import.meta.url);

Deno.test({
  name:
    "the steps of docs/start.md lead to a counter that another process calls",
  ignore: needs("ip", "git"),
}, async () => {
  // `deno task release` makes the page name JSR before this version is there.
  const page = (await Deno.readTextFile(new URL("docs/start.md", root)))
    .replace(
      "deno run -A jsr:@rookery/rookery/cli new",
      "git clone URL rookery && deno task --cwd rookery npm\ndeno run -A rookery/dist/npm/rookery.js new",
    )
    .replace("jsr:@rookery/rookery/cli", "../rookery/main.ts");
  const parent = await Deno.makeTempDir({ prefix: "rookery start " });
  const folder = `${parent}/my-cluster`;
  const commands = [...page.matchAll(/\bdeno (run [^&`\n]+)/g)]
    .map(([, args]) => [Deno.execPath(), ...args!.trim().split(" ")]);
  assert.equal(commands.length, 4);
  const [, counter = [], caller = [], rookery = []] = commands;
  const viewer = [
    ...rookery,
    .../^npx rookery (.+)$/m.exec(page)![1]!.split(" "),
  ];
  try {
    const source = `${parent}/source.git`;
    await commitAll(fileURLToPath(root), source);
    const [installation] = /^git clone URL .*\n.*/m.exec(page)!;
    await shell(installation.replace("URL", `'${source}'`), parent);
    // With the built package, Deno checks declarations instead of the sources.
    const config = await Deno.readTextFile(`${folder}/deno.json`);
    assert.match(config, /"rookery": "npm:rookery@/);
    assert.equal(await shell("cat .gitignore", folder), "node_modules\n");
    await shell(/`(deno check)`/.exec(page)![1]!, folder);

    // The clone's own `new` uses its sources, and prints the way to the same project as Start's.
    const printed = await shell("deno run -A rookery/main.ts new slow", parent);
    assert.match(
      await Deno.readTextFile(`${parent}/slow/deno.json`),
      /"rookery": "\.\.\/rookery\/mod\.ts"/,
    );
    const [build, create] = printed.trim().split("\n").slice(-2);
    assert.match(build!, /^ {2}deno task --cwd '.*\/rookery' npm$/);
    if (isFullRun) await shell(build!, `${parent}/slow`);
    assert.doesNotMatch(await shell(create!, `${parent}/slow`), /deno install/);
    assert.equal(
      await Deno.readTextFile(`${parent}/slow-built/deno.json`),
      config,
    );

    // A start must not copy the package again, since another process may be reading it.
    const mark = `${folder}/node_modules/rookery/mark`;
    await Deno.writeTextFile(mark, "");
    await shell("deno run counter.ts", folder);
    assert(existsSync(mark));

    // If `new` can't install the packages, it says so. The Dockerfile's command installs them too.
    const later = await shell(
      "deno run -A --deny-run rookery/dist/npm/rookery.js new later",
      parent,
    );
    assert.match(later, /^ {2}deno install\n {2}deno task dev$/m);
    const dockerfile = await Deno.readTextFile(
      new URL("docs/examples/service/Dockerfile", root),
    );
    await shell(
      `cp counter.ts main.ts; ${
        /^RUN (deno .*)/m.exec(dockerfile)![1]
      }; deno run --cached-only --frozen main.ts`,
      `${parent}/later`,
    );

    for (const [name, code] of filesIn(page)) {
      const written = await Deno.readTextFile(`${folder}/${name}`);
      const token = /const token = .*;/;
      assert.equal(written.replace(token, ""), code.replace(token, ""));
    }
    // These also download the packages, which the host below can't.
    const imports = modules.map(({ path }) =>
      `import "rookery${path.slice(1)}";`
    );
    for (const project of [folder, `${parent}/slow`]) {
      await run([Deno.execPath(), "eval", imports.join("")], project);
    }
    await run([...rookery, "--version"], folder);

    await using host = await loneHost();
    const running = host.spawn(counter, { cwd: folder });
    await running.waitFor(/The counter runs/);
    for (const count of ["5", "10"]) {
      const calling = host.spawn(caller, { cwd: folder });
      assert.equal((await calling.status).code, 0);
      assert.deepEqual(calling.lines, [count]);
    }
    const viewing = host.spawn(viewer, { cwd: folder });
    await viewing.waitFor(/listening on http:/);
    await viewing.waitFor(/host@127\.0\.0\.1 is up/);
    running.kill("SIGINT");
    assert.equal((await running.status).code, 0);
  } finally {
    await Deno.remove(parent, { recursive: true });
  }
});

/** Runs lines as they are printed, with this Deno, and returns their output. */
function shell(lines: string, cwd: string): Promise<string> {
  return run(["sh", "-ec", lines], cwd);
}

async function run([program, ...args]: string[], cwd: string): Promise<string> {
  const env = { PATH: `${dirname(Deno.execPath())}:${Deno.env.get("PATH")}` };
  const { success, stdout, stderr } = await new Deno.Command(program!, {
    args,
    cwd,
    env,
  }).output();
  assert(success, new TextDecoder().decode(stderr));
  return new TextDecoder().decode(stdout);
}

/** The files that a page shows: each block of code behind a sentence that ends with the file's name. */
function filesIn(page: string): readonly (readonly [string, string])[] {
  const blocks = page.matchAll(
    /`([\w.]+)`:\n\n```\w+(?: ignore)?\n([^]*?)^```/gm,
  );
  return [...blocks].map(([, name, code]) => [name!, code!]);
}
