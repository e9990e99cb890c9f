/**
 * `ResolvedOverlay` is public, and is derived with `Required`. So a setting that is written like its neighbours breaks
 * the programs that implement the type. tests/compat finds that too, but takes too long for the quick tier.
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import ts from "typescript";
import { fileOf, releases } from "../compat/releases.ts";
import { entriesIn } from "../compat/surface.ts";
import { root } from "./source.ts";

Deno.test("the resolved settings of an overlay require no more members than in the latest release", () => {
  const path = fileURLToPath(new URL("src/protocol/overlay/settings.ts", root));
  const options = { noResolve: true, lib: ["lib.es5.d.ts"], types: [] };
  const program = ts.createProgram([path], options);
  const checker = program.getTypeChecker();
  const module = checker.getSymbolAtLocation(program.getSourceFile(path)!)!;
  const typeOf = (name: string) =>
    checker.getDeclaredTypeOfSymbol(
      checker.tryGetMemberInModuleExports(name, module)!,
    );
  const multicast = typeOf("ResolvedMulticast");
  const released = entriesIn(fileOf(releases.at(-1)!, "surface.txt"));

  for (
    const [subject, type] of [
      ["rookery ResolvedUnicast requires", typeOf("ResolvedUnicast")],
      ["rookery ResolvedMulticast requires", multicast],
      [
        "rookery ResolvedMulticast.multicast",
        checker.getTypeOfSymbol(multicast.getProperty("multicast")!),
      ],
    ] as const
  ) {
    const required = type.getProperties()
      .filter(({ flags }) => !(flags & ts.SymbolFlags.Optional))
      .map(({ name }) => name);
    assert(required.length > 0, subject);
    const added = required.filter((name) =>
      !released.some((entry) => entry[0] === subject && entry[1] === name)
    );
    assert(
      added.length === 0,
      `Make ${added} optional in ResolvedOverlay, as docs/internals/recipes.md explains`,
    );
  }
});
