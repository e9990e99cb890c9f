import assert from "node:assert/strict";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import config from "../../deno.json" with { type: "json" };
import { documents, examplesOf, programs } from "../architecture/documents.ts";
import { root } from "../architecture/source.ts";

Deno.test("the examples in the docs pass the type check", async () => {
  const examples = documents().flatMap(examplesOf)
    .filter(({ language }) => /^(ts|typescript)\b/.test(language))
    .filter(({ code }) => !programs.has(code));
  assert(examples.length > 0);
  const folder = await Deno.makeTempDir();
  try {
    const files = examples.map(({ code, place }) => {
      const file = `${folder}/${place.replace(/\W/g, "_")}.ts`;
      Deno.writeTextFileSync(file, `${code}\nexport {};\n`);
      return file;
    });
    const { success, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["check", "--quiet", "--config", configPath(), ...files],
      stdout: "null",
      stderr: "piped",
      env: { NO_COLOR: "1" },
    }).output();
    assert(success, new TextDecoder().decode(stderr));
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("the line in cli.md installs a command that runs in other folders", async () => {
  const page = await Deno.readTextFile(new URL("docs/reference/cli.md", root));
  const [, line] = /^deno install (.+)$/m.exec(page)!;
  const folder = await Deno.makeTempDir();
  try {
    const args = ["install", "--root", folder, ...line!.split(" ")];
    const { success, stderr } = await new Deno.Command(Deno.execPath(), {
      args,
      cwd: root,
    }).output();
    assert(success, new TextDecoder().decode(stderr));
    const { stdout } = await new Deno.Command(`${folder}/bin/rookery`, {
      args: ["--version"],
      cwd: folder,
      env: { PATH: dirname(Deno.execPath()) },
    }).output();
    assert.equal(new TextDecoder().decode(stdout), `${config.version}\n`);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

function configPath(): string {
  return fileURLToPath(new URL("deno.json", root));
}
