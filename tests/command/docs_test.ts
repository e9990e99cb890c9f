import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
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

function configPath(): string {
  return fileURLToPath(new URL("deno.json", root));
}
