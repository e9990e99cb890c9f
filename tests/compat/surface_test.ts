import assert from "node:assert/strict";
import { fileOf, firstRelease, surfaceReleases } from "./releases.ts";
import { entriesIn, type Entry, surfaceOf, textOf } from "./surface.ts";

Deno.test("exports, members, events, settings, flags, routes and metrics only grow", async (t) => {
  const surface = await surfaceOf(new URL("../../", import.meta.url));
  const present = new Set(surface.map(String));
  function assertPresent(entries: readonly Entry[]): void {
    assert(entries.length > 1_000);
    const gone = textOf(
      entries.filter((entry) =>
        !present.has(String(entry)) && !corrected.test(String(entry))
      ),
    );
    assert(gone === "", `Keep these, as deprecated if need be:\n${gone}`);
  }

  for (const release of surfaceReleases) {
    await t.step(release, () => {
      const entries = entriesIn(fileOf(release, "surface.txt"));
      if (release !== firstRelease) return assertPresent(entries);
      assertPresent(
        entries.map((
          [subject, name],
        ) => [subject.replace(/^rookery /, "rookery/compat "), name]),
      );
      assertPresent(entries.filter((entry) => !conflicts.test(String(entry))));
    });

    if (release === firstRelease) continue;
    await t.step(`the types of ${release} require no more members`, () => {
      const entries = entriesIn(fileOf(release, "surface.txt"))
        .filter(([subject]) => subject.endsWith(" requires"));
      assert(entries.length > 500);
      const types = new Set(entries.map(([subject]) => subject));
      const known = new Set(entries.map(String));
      const added = textOf(
        surface.filter((entry) =>
          types.has(entry[0]) && !known.has(String(entry)) &&
          !grown.test(entry[0])
        ),
      );
      assert(
        added === "",
        `Programs implement these types. Make optional:\n${added}`,
      );
    });
  }
});

/** Types that require more members than a release did. docs/upgrading.md lists them. */
const grown = /^rookery Node /;

/** What the second release gave another meaning. */
const conflicts =
  /^rookery .*(peer_heard|neighbour_storms|'heard'|SpawnOptions,)/;

/** Defaults that now depend on the node's name, so that a local node stays local. docs/upgrading.md lists that. */
const corrected = /^settings\.distribution\.(epmd_)?address,default=/;
