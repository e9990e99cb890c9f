import assert from "node:assert/strict";
import { dirname } from "node:path";
import config from "../../deno.json" with { type: "json" };
import { root } from "../architecture/source.ts";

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
