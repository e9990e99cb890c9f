/**
 * The user's actors on the other nodes. Selecting one switches to its node.
 *
 * @module
 */
import {
  batch,
  computed,
  type ReadonlySignal,
  type Signal,
  signal,
} from "@preact/signals";
import type { JSX } from "preact";
import type { NodeOverview } from "../../server/about.ts";
import { useUpdates } from "../durable/updates.ts";
import { about, link, look, node, past, selectPath } from "../model.ts";
import { askForOverviews } from "../requests.ts";
import { QuietButton } from "../shell/buttons.tsx";
import { ToneMark } from "../shell/icons.tsx";
import { shortName } from "../shell/node_menu.tsx";
import { part } from "../shell/places.ts";
import { countText } from "../words/durations.ts";
import { toneOf } from "../words/tone.ts";
import { Restarts, shortState } from "./tree_row.tsx";

export const overviews: Signal<readonly NodeOverview[]> = signal([]);

/** Nodes that have actors of the user, except the shown one. */
export const otherNodes: ReadonlySignal<readonly NodeOverview[]> = computed(
  () => {
    const shown = node.value ?? about.value?.title;
    if (link.value === "file") return [];
    return overviews.value.filter((one) => one.node !== shown && one.count > 0);
  },
);

/** The number of rows in the list. */
export const remoteRows: ReadonlySignal<number> = computed(() =>
  otherNodes.value.reduce(
    (sum, { rows, count }) => sum + Math.min(count, rows.length + 1),
    0,
  )
);

export function selectRemote(node: string, name: string): void {
  batch(() => {
    look(node);
    selectPath(`${about.peek()?.program}/${name}`);
    part.value = "chart";
  });
}

/** Keeps the list up to date. */
export function useOverviews(): void {
  const nodes = about.value?.nodes.length ?? 0;
  useUpdates(async () => {
    overviews.value = nodes > 1 ? await askForOverviews() : [];
  }, nodes);
}

export function RemoteActors(): JSX.Element {
  return (
    <section class="side-list" aria-label="Your actors on other nodes">
      {otherNodes.value.map((one) => <Actors key={one.node} {...one} />)}
    </section>
  );
}

function Actors({ node, rows, count }: NodeOverview): JSX.Element {
  const badge = <span class="tree-node mono clipped">{shortName(node)}</span>;
  // The states on other nodes aren't recorded.
  const isLive = !past.value;
  return (
    <>
      {rows.map((row) => (
        <QuietButton
          key={row.name}
          title={`${row.name} on ${node}`}
          onClick={() => selectRemote(node, row.name)}
        >
          <ToneMark tone={isLive ? toneOf(row) : "plain"} />
          <span class="tree-name">{row.name}</span>
          {badge}
          <span class="tree-state">{isLive && shortState(row)}</span>
          {isLive && <Restarts {...row} />}
        </QuietButton>
      ))}
      {count > rows.length && (
        <QuietButton onClick={() => look(node)}>
          <span class="hint">{countText(count - rows.length)} more on</span>
          {badge}
        </QuietButton>
      )}
    </>
  );
}
