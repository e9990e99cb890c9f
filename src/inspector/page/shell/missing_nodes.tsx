/**
 * Names the nodes whose actors the page's lists and counts leave out.
 *
 * @module
 */
import { computed, type ReadonlySignal } from "@preact/signals";
import type { JSX } from "preact";
import { lostNodes } from "../cluster/glances.ts";
import { keyedTypes } from "../durable/type_state.ts";
import { link } from "../model.ts";
import { overviews } from "../tree/remote_actors.tsx";
import { QuietButton } from "./buttons.tsx";
import { ToneMark } from "./icons.tsx";
import { part } from "./places.ts";

/** The reason for each node. One that has lost its connection through silence isn't asked, but may still have its actors. */
export const missingNodes: ReadonlySignal<ReadonlyMap<string, string>> =
  computed(() => {
    const missing = new Map<string, string>();
    if (link.value === "file") return missing;
    const silent = [
      ...lostNodes.value.filter((it) => it.isSilent).map((it) => it.node),
      ...keyedTypes.value.flatMap(({ unanswered = [] }) => unanswered),
    ];
    for (const node of silent) missing.set(node, "no answer");
    for (const { node, unknown } of overviews.value) {
      if (unknown === "not asked" && missing.has(node)) continue;
      if (unknown) missing.set(node, unknown);
    }
    return missing;
  });

/** The list in the left column. */
export function MissingNodes(): JSX.Element {
  return (
    <section class="side-list" aria-label="Nodes left out">
      {[...missingNodes.value].map(([node, why]) => (
        <QuietButton
          key={node}
          title={node}
          onClick={() => part.value = "cluster"}
        >
          <ToneMark tone={why === "no answer" ? "troubled" : "plain"} />
          <span class="tree-name">{node}</span>
          <span class="tree-state">{why}</span>
        </QuietButton>
      ))}
    </section>
  );
}

/** The sentence beside the results of a search. */
export function MissingNote(): JSX.Element | null {
  const silent = [...missingNodes.value].filter(([, why]) =>
    why !== "not asked"
  ).map(([node, why]) => `${node} (${why})`);
  if (silent.length === 0) return null;
  return (
    <p class="missing-note">
      Actors may be missing from {silent.join(", ")}.
    </p>
  );
}
