/**
 * docs/start.md, followed step by step with Deno. tests/npm has the installation for Node and Bun.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { modules } from "../../src/npm/manifest.ts";
import { needs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";

const root = new URL("../../", import.meta.url);

Deno.test({
  name:
    "the steps of docs/start.md lead to a counter that another process calls",
  ignore: needs("ip"),
}, async () => {
  // `deno task release` makes the page name JSR before this version is there.
  const page = (await Deno.readTextFile(new URL("docs/start.md", root)))
    .replace("jsr:@rookery/rookery/cli new", "rookery/main.ts new")
    .replace("jsr:@rookery/rookery/cli", "../rookery/main.ts");
  const parent = await Deno.makeTempDir({ prefix: "rookery start " });
  const folder = `${parent}/my-cluster`;
  const commands = [...page.matchAll(/\bdeno (run [^&`\n]+)/g)]
    .map(([, args]) => [Deno.execPath(), ...args!.trim().split(" ")]);
  assert.equal(commands.length, 4);
  const [create = [], counter = [], caller = [], rookery = []] = commands;
  const viewer = [
    ...rookery,
    .../^npx rookery (.+)$/m.exec(page)![1]!.split(" "),
  ];
  try {
    await Deno.symlink(fileURLToPath(root), `${parent}/rookery`);
    await run(create, parent);
    const { imports: places } = JSON.parse(
      await Deno.readTextFile(`${folder}/deno.json`),
    );
    assert.equal(places.rookery, "../rookery/mod.ts");
    for (const [name, code] of filesIn(page)) {
      const written = await Deno.readTextFile(`${folder}/${name}`);
      const token = /const token = ".*"/;
      assert.equal(written.replace(token, ""), code.replace(token, ""));
    }
    // These also download the packages, which the host below can't.
    const imports = modules.map(({ path }) =>
      `import "rookery${path.slice(1)}";`
    );
    await run([Deno.execPath(), "eval", imports.join("")], folder);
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
  } finally {
    await Deno.remove(parent, { recursive: true });
  }
});

async function run([program, ...args]: string[], cwd: string): Promise<void> {
  const { success, stderr } = await new Deno.Command(program!, { args, cwd })
    .output();
  assert(success, new TextDecoder().decode(stderr));
}

/** The files that a page shows: each block of code behind a sentence that ends with the file's name. */
function filesIn(page: string): readonly (readonly [string, string])[] {
  const blocks = page.matchAll(
    /`([\w.]+)`:\n\n```\w+(?: ignore)?\n([^]*?)^```/gm,
  );
  return [...blocks].map(([, name, code]) => [name!, code!]);
}
