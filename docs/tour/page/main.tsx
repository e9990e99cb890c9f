/**
 * Starts the tour on the front page.
 *
 * @module
 */
import { hydrate } from "preact";
import { runOfText, textOfRun } from "../../../src/sim/run_link.ts";
import { ClusterClient } from "./cluster_client.ts";
import { firstRun } from "./first_run.ts";
import { firstView } from "./first_view.ts";
import type { TourWindow } from "./inspector.ts";
import { Tour } from "./tour.tsx";

const run = runOfText(location.hash) ?? firstRun;

const client = new ClusterClient(new URL("./worker.js", import.meta.url), run);
(globalThis as TourWindow).tourCluster = client;

let { steps = [] } = run;
let link = textOfRun(run);
let ownFragment = location.hash;

client.listen((_, now) => {
  steps = now;
  keep();
});

// Someone has pasted another link.
addEventListener("hashchange", () => location.reload());

// The keys that open the search on the other pages.
addEventListener("keydown", (event) => {
  const isTyping = (event.target as Element).matches("input, textarea");
  const isShortcut = event.key === "k" && (event.ctrlKey || event.metaKey);
  if (!isShortcut && (event.key !== "/" || isTyping)) return;
  event.preventDefault();
  document.getElementById("search")!.click();
});

/** Keeps the run in the address, so that a link to it repeats the run. */
function keep(): void {
  // A link never contains code, which would run as a part of this site.
  if (client.hasMachine) return;
  // Someone has pasted a link, and the page is about to load it.
  if (location.hash !== ownFragment) return;
  const next = textOfRun({ ...client.run, steps });
  if (next === link) return;
  link = next;
  history.replaceState(null, "", `#${link}`);
  ownFragment = location.hash;
}

hydrate(
  <Tour
    {...firstView}
    client={client}
    speed={run.speed ?? 1}
    onSpeed={(speed) => {
      client.setSpeed(speed);
      keep();
    }}
  />,
  document.getElementById("tour")!,
);
