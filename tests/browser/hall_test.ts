/**
 * Three processes lose three parcels without an error. A page that is opened afterwards explains each with one search.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import type { Node } from "rookery";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import type { Actors, Chute } from "../support/browser/hall.ts";
import {
  clusterSettings,
  patiently,
  startInspectedNode,
} from "../support/browser/nodes.ts";
import { chartOf, panelOf } from "../support/browser/page.ts";
import { detailOf, recentOf, rowsIn } from "../support/browser/recent.ts";
import { eventually } from "../support/eventually.ts";
import { freePort } from "../support/free_port.ts";
import { RunningProcess } from "../support/netns_process.ts";

const browser = openBrowser();

const program = fileURLToPath(
  new URL("../support/browser/hall.ts", import.meta.url),
);

Deno.test({
  name: "one search shows the cause of each silent bug in the hall",
  ignore,
}, async (test) => {
  const common = { ...clusterSettings(), topologies: {}, recent_events: true };
  const overlay = {
    port: freePort(),
    symmetric_key: "the key of the hall, which is long",
  };
  await using dashboard = await startInspectedNode(common);
  const start = (
    role: string,
    connect: string[],
  ): RunningProcess => {
    const multicast = {
      ip: "239.255.66.67",
      ttl: 1,
      local_iface_address: "127.0.0.1",
      local_port: freePort(),
    };
    const settings = JSON.stringify({
      ...common,
      name: `${role}@127.0.0.1`,
      distribution: { ...common.distribution, connect },
      overlays: { hall: { ...overlay, multicast } },
    });
    return new RunningProcess([
      Deno.execPath(),
      "run",
      "--allow-net",
      program,
      role,
      settings,
    ]);
  };
  await using sorter = start("sorter", [dashboard.node.name]);
  await sorter.waitFor(/^ready$/);
  await using scanners = start("scanners", [
    dashboard.node.name,
    "sorter@127.0.0.1",
  ]);
  await scanners.waitFor(/^ready$/);
  await loseParcels(dashboard.node as unknown as Node<Actors>, sorter);

  await using visit = await browser.visit(
    `${dashboard.loginAddress}&view=recent`,
  );
  const { page } = visit, view = recentOf(page);
  /** Waits until a search lists these as the last rows of the sorter. */
  const search = async (id: string, last: string[]): Promise<void> => {
    await view.getByRole("searchbox").fill(id);
    await eventually(async () => {
      const rows = await rowsIn(view);
      assert(rows.every((row) => row.includes(id)));
      assert(
        rows.includes(
          `overlay hall on scanners label.printed {"id":"${id}"} published`,
        ),
      );
      assert.deepEqual(
        rows.filter((row) => row.includes("on sorter")).slice(-last.length),
        last,
      );
    });
  };

  await test.step("the diverter was still swinging", () =>
    search("p-2", [
      'line/diverter-north on sorter divert {"id":"p-2"} ignored in swinging',
      "parcel/p-2 on sorter overdue onBelt → lost",
    ]));

  await test.step("the label came before the parcel listened", () =>
    search("p-4", [
      'overlay hall on sorter label.printed {"id":"p-4"} received',
      'parcel/p-4 on sorter ordering done {"output":"accepted","actorId":"0.parcel.ordering"} ordering → awaitingLabel',
      "parcel/p-4 on sorter overdue awaitingLabel → lost",
    ]));

  await test.step("a guard was false, and the chart shows it", async () => {
    await search("p-3", [
      'parcel/p-3 on sorter diverted {"chute":"south"} ignored in onBelt (false: isRightChute)',
      "parcel/p-3 on sorter overdue onBelt → lost",
    ]);
    await view.getByRole("button", { name: "isRightChute" }).click();
    await detailOf(page).locator(".active.leaf", { hasText: "onBelt" })
      .waitFor();
    await detailOf(page).locator(".chart-label.skipped", {
      hasText: "isRightChute",
    }).waitFor();
    await visit.screenshot("hall");
  });

  await test.step("finished keys show their final states and their events", async () => {
    await detailOf(page).getByRole("link", { name: "Open the actor" }).click();
    await chartOf(page).locator(".actor-state", { hasText: "lost" }).waitFor();
    await panelOf(page).getByText("false: isRightChute").waitFor();
    await chartOf(page).locator("h2").getByRole("button").click();
    for (const name of ["sorter@127.0.0.1", "In the store"]) {
      const keys = page.getByRole("region", { name });
      await keys.getByRole("button", { name: /p-1 sorted/ }).waitFor();
      await keys.getByRole("button", { name: /p-2 lost/ }).waitFor();
    }
    await visit.screenshot("hall-keys");
  });
});

/** Sorts `p-1`, and loses the next three. */
async function loseParcels(
  node: Node<Actors>,
  sorter: RunningProcess,
): Promise<void> {
  const printer = node.actor("printer");
  const parcel = (id: string) => node.actor("parcel", id);
  const reach = (id: string, state: string) =>
    parcel(id).waitFor(({ value }) => value === state, patiently);
  const print = async (id: string): Promise<void> => {
    await printer.ask({ type: "printed", id }, patiently);
    await sorter.waitFor((line) => line === `label ${id}`);
  };
  const scan = async (
    id: string,
    chute: Chute,
    isEarly = false,
  ): Promise<void> => {
    await parcel(id).ask({ type: "scan", id, chute }, patiently);
    await printer.waitFor(
      (state) => Object(state).value === "asked",
      patiently,
    );
    if (isEarly) await print(id);
    await printer.ask({ type: "confirm" }, patiently);
    await reach(id, "awaitingLabel");
    if (isEarly) return;
    await print(id);
    await reach(id, "onBelt");
  };
  const swing = async (chute: Chute): Promise<void> => {
    const diverter = node.actor(`diverter-${chute}`);
    await diverter.waitFor(
      (state) => Object(state).value === "swinging",
      patiently,
    );
    await diverter.ask({ type: "swung" }, patiently);
  };
  // The members of the overlay must have met.
  await eventually(async () => {
    await printer.ask({ type: "printed", id: "sample" }, patiently);
    assert(sorter.lines.includes("label sample"));
  });
  await scan("p-1", "north");
  await scan("p-2", "north");
  await scan("p-3", "south");
  await swing("south");
  await swing("north");
  await reach("p-1", "sorted");
  await scan("p-4", "north", true);
  for (const id of ["p-2", "p-3", "p-4"]) {
    await parcel(id).ask({ type: "overdue" }, patiently);
  }
}
