/**
 * Optimistic edits with servers and hosts of the latest release, and of 0.4.0, which knows no marks.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { optimistic } from "rookery/client";
import { isFullRun } from "../support/sim_scenario.ts";
import { needsRelease, sixthRelease } from "./checkout.ts";
import { mixedReleases } from "./mixed.ts";
import { loadVersions, Site } from "./pages.ts";

const mixes = [["old", "old"], ["old", "socket"], ["old", "plain"], [
  "new",
  "old",
], ["new", "batches", "old"]] as const;

const cases = mixedReleases(sixthRelease).flatMap((
  release,
) =>
  mixes.slice(release !== sixthRelease && !isFullRun ? -1 : 0).map((mix) =>
    [release, ...mix] as const
  )
);

for (const [release, host, ...servers] of cases) {
  Deno.test(
    `an edit shows once, although its answer is lost: host ${host}, servers ${servers}, release ${release}`,
    { ignore: needsRelease(release) },
    async () => {
      await using site = new Site(await loadVersions(release));
      await site.host(host, true);
      for (const kind of servers) site.inUse.push(await site.server(kind));
      await site.sim.advanceAsync(3_000);
      for (const type of ["room", "stored"]) {
        const actor = site.page("new", "ann").client.actor(type, "1");
        const shown: any = optimistic(
          actor,
          (view: any, { n }: any): any => ({
            inputs: [...view.inputs, `ann ${n}`],
          }),
        );
        const inputs: string[] = [], wrong: unknown[] = [], sent = [];
        shown.subscribe({
          next: (view: any) =>
            `${view.inputs}` === `${inputs}` || wrong.push(view.inputs),
        });
        await site.sim.advanceAsync(2_000);
        for (let n = 1; n <= 12; n++) {
          site.losesAnswers = n > 9;
          inputs.push(`ann ${n}`);
          sent.push(shown.send({ type: "input", n }));
          await site.sim.advanceAsync(n % 3 * 60);
        }
        await site.sim.advanceAsync(20_000);
        site.losesAnswers = false;
        await site.sim.settle(Promise.all(sent));
        await site.sim.advanceAsync(20_000);
        assert.deepEqual(wrong, []);
        // Only the server changes the notes.
        assert.equal(shown.getSnapshot().notes.a.x, 12);
      }
    },
  );
}
