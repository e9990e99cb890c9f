/**
 * What the page says before the story begins.
 *
 * @module
 */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { openingCode } from "../opening_code.ts";
import type { ClusterView, Deed } from "../view.ts";
import { Code } from "./code.tsx";

export function Opening(
  { view, onDo, onStory }: {
    readonly view: ClusterView;
    readonly onDo: (what: Deed, to?: string) => void;
    readonly onStory: () => void;
  },
): JSX.Element {
  const [before, setBefore] = useState<ClusterView["order"]>();
  const { order } = view;
  const place = order?.place ?? "west";
  return (
    <div class="tour-top">
      <div class="tour-text">
        <h1 class="tour-title" tabIndex={-1}>
          XState actors in a cluster
        </h1>
        <p>
          Nodes meet by multicast discovery, publish events over overlays, and
          recover from crashes by supervision. Three run in this page.
        </p>
        <div class="tour-buttons">
          <button
            type="button"
            class="primary"
            aria-disabled={!order?.isRunning}
            onClick={() => {
              if (!order?.isRunning) return;
              setBefore(order);
              onDo("kill", place);
            }}
          >
            Kill {place}
          </button>
          <button type="button" onClick={onStory}>Take the tour</button>
          <p class="tour-result" role="status">{sequel(before, order)}</p>
        </div>
      </div>
      <Code text={openingCode} />
    </div>
  );
}

/** What became of the order whose node was killed. */
function sequel(
  before: ClusterView["order"],
  now: ClusterView["order"],
): string | undefined {
  if (!before || !now) return undefined;
  if (!now.isRunning) return `${now.place} is dead. Who continues ${now.name}?`;
  if (now.name !== before.name) return undefined;
  return now.place === before.place
    ? undefined
    : `${now.place} continues ${now.name}.`;
}
