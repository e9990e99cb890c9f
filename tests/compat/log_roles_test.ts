import assert from "node:assert/strict";
import { desk, sizeOf, today } from "../serve/desk.ts";
import { needsRelease } from "./checkout.ts";
import { loadVersions } from "./pages.ts";

/** Version 0.7.0, the last release that doesn't check the window of a resumed log. */
const release = "ae44b8c5";

Deno.test(
  "logs resume and follow a new role between clients and servers of 0.7 and today",
  { ignore: needsRelease(release) },
  async () => {
    const old = (await loadVersions(release)).old as unknown as typeof today;
    for (const [server, page] of [[old, today], [today, old]]) {
      await using world = await desk(server, page);
      await world.open(world.other);
      (await world.open(world.log))();
      await world.write("message");
      await world.open(world.log);
      assert.equal(sizeOf(world.log), 102);
      await world.setStaff(false);
      assert.equal(sizeOf(world.log), 101);
    }
  },
);
