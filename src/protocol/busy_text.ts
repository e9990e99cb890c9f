/**
 * The figures and the advice that `rookery top` and the inspector print for a measurement.
 *
 * @module
 */
import {
  type BusyAnswer,
  type BusyRow,
  largest,
  longStepMs,
  noActor,
  type NodeLoad,
  type NodeRow,
  type Overload,
} from "./busy.ts";

/** Quicker copies are those of small states, which gain nothing from `freeze`. In ms. */
const largeCopyMs = 0.1;

/**
 * Names the cure if copies of large states take 10 % of a node's time, or 1 % and a third of the time in which it is busy.
 * If code outside of actors takes even more, the advice starts with that, since `freeze` alone may leave the node slow.
 */
export function adviceFor({ rows, nodes }: BusyAnswer): string | undefined {
  const copies = rows.filter(({ part, share, perSecond }) =>
    (part === "snapshot" || part === "encoding") &&
    1_000 * share / perSecond >= largeCopyMs
  );
  const otherCode = rows.filter((it) => it.actors === noActor);
  const affected = nodes.filter(({ node, share = 0 }) => {
    const copying = shareOn(node, copies);
    const busy = share + shareOn(node, otherCode);
    return copying >= 0.1 || copying >= Math.max(0.01, busy / 3);
  });
  if (affected.length === 0) return undefined;
  const isSecondary = affected.every(({ node }) =>
    shareOn(node, otherCode) > shareOn(node, copies)
  );
  const finding = isSecondary
    ? "Profile `(no actor)` first, by running the node with `--cpu-prof`. Copying states also takes much of the time."
    : "Copying states takes much of the time.";
  const costly = copies.filter((row) =>
    affected.some(({ node }) => node === row.node)
  );
  return `${finding} ${
    cureFor(costly)
  }: docs/reference/performance.md#freeze-large-states`;
}

/** Advises only what can help the actors with the most copying: `reply` avoids a snapshot, but no encoding. */
function cureFor(copies: readonly NodeRow[]): string {
  const { actors, isFrozen } = largest(copies, "share")[0]!;
  const hasSnapshots = copies.some((it) =>
    it.actors === actors && it.part === "snapshot"
  );
  const reply = hasSnapshots ? "answer with `reply`, or " : "";
  return isFrozen
    ? `For ${actors}, which has \`freeze\` already, ${reply}look for parts that stay unfrozen, or split the state`
    : `For ${actors}, ${reply}try the option \`freeze\``;
}

/** Adds up the shares of those `rows` that belong to `node`. */
function shareOn(node: string, rows: readonly NodeRow[]): number {
  return rows.filter((it) => it.node === node)
    .reduce((sum, it) => sum + it.share, 0);
}

export function percentText(share: number): string {
  return `${(100 * share).toFixed(share < 0.0995 ? 1 : 0)} %`;
}

/** Such as `pay`, `pay (snapshot)` or `(encoding)`. */
export function activityText({ event, part }: BusyRow): string {
  return part ? `${event} (${part})`.trimStart() : event;
}

/** Names the actor of a long step, if a reader would otherwise blame the row's busiest one. */
export function longestText({ longestMs, slowest, busiest }: BusyRow): string {
  if (longestMs < longStepMs) return `${longestMs.toFixed(1)} ms`;
  const actor = slowest === busiest ? "" : ` (${slowest})`;
  return `${longestMs.toFixed(0)} ms${actor}`;
}

/** Sums up a node, or says why it has no figures. */
export function loadText(load: NodeLoad): string {
  const { node, unknown, measuredMs = 0, share = 0, cpu } = load;
  const span = `${(measuredMs / 1_000).toFixed(1)} s`;
  if (unknown) {
    const kept = share > 0 ? `. Its rows cover the first ${span}` : "";
    return `${node}: unknown. ${unknown}${kept}`;
  }
  const used = cpu === undefined ? "" : `; CPU ${percentText(cpu)}`;
  const waiting = load.includesWaiting
    ? ". It got little CPU while it was busy, so its times include waiting"
    : "";
  const taken = percentText(share);
  return `${node}: actors take ${taken} of ${span}${used}${waiting}`;
}

/** One line for each overloaded actor. An actor that awaits its work holds no event loop, so no row may show it. */
export function overloadLines({ nodes }: BusyAnswer): readonly string[] {
  return nodes.flatMap(({ node, overloads = [] }) =>
    overloads.map((it) => `${it.actor} on ${node} is ${overloadText(it)}`)
  );
}

export function overloadText(rates: Omit<Overload, "actor">): string {
  const [served, refused] = [rates.servedPerSecond, rates.refusedPerSecond]
    .map((rate) => rate.toFixed(rate < 9.95 ? 1 : 0));
  return `overloaded: it takes ${served} events a second, and refuses ${refused} asks a second as busy`;
}
