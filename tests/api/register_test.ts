/**
 * `Register` with Rookery's source, which Deno checks together with the program. tests/npm covers the packages.
 *
 * @module
 */
import assert from "node:assert/strict";
import config from "../../deno.json" with { type: "json" };
import {
  filesUnder,
  placesOf,
  readSource,
  root,
} from "../architecture/source.ts";
import { inFullRun } from "../support/sim_scenario.ts";
import { assertRefusals, registeredProgram } from "./registered.ts";

Deno.test("Rookery imports no function whose names a program's Register would restrict", () => {
  const sources = filesUnder(["main.ts", "actors", "src"]).filter((path) =>
    !path.includes("/bundles/")
  );
  const imports =
    /\bimport \{[^}]*\b(refTo|fromDurable|fromList|append|logOf)\b/g;
  assert.deepEqual(
    sources.flatMap((path) => placesOf(readSource(path), imports)),
    [],
  );
});

// It takes 50 CPU seconds.
Deno.test(
  inFullRun(
    "with Register, Deno refuses each wrong name, and nothing in Rookery's modules",
  ),
  async () => {
    const folder = await Deno.makeTempDir();
    try {
      const file = `${folder}/registered.ts`;
      await Deno.writeTextFile(file, registeredProgram);
      const modules = Object.values(config.exports);
      const { stderr } = await new Deno.Command(Deno.execPath(), {
        args: ["check", "--quiet", "--config=deno.json", file, ...modules],
        cwd: root,
        env: { NO_COLOR: "1" },
      }).output();
      assertRefusals(new TextDecoder().decode(stderr));
    } finally {
      await Deno.remove(folder, { recursive: true });
    }
  },
);
