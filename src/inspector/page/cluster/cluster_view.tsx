/**
 * The nodes of the cluster, and what the shown node knows about it: overlays, topologies and connections.
 *
 * @module
 */
import { computed, type ReadonlySignal } from "@preact/signals";
import type { JSX } from "preact";
import type { NodeFacts } from "../../watch/frame.ts";
import { link, moment } from "../model.ts";
import { QuietButton } from "../shell/buttons.tsx";
import { clusterSubject } from "../shell/places.ts";
import { countText, timeText } from "../words/durations.ts";
import { Connections } from "./connections.tsx";
import { staleAtMs } from "./facts_now.ts";
import { clusterMap } from "./glances.ts";
import { Nodes } from "./nodes.tsx";
import { Overlay } from "./overlay.tsx";
import { Topology } from "./topology.tsx";

interface Subject {
  readonly key: string;
  readonly kind: string;
  readonly name: string;
  readonly count: number;
  readonly content: () => JSX.Element;
}

const subjects = computed((): readonly Subject[] => {
  const { facts } = moment.value;
  if (!facts) return [];
  const { nodes } = clusterMap.value;
  return [
    ...nodes.length < 2 ? [] : [{
      key: "nodes",
      kind: "",
      name: "Nodes",
      count: nodes.length,
      content: () => <Nodes />,
    }],
    ...subjectsOf(facts),
  ];
});

/** The open tab. */
export const shownSubject: ReadonlySignal<Subject | undefined> = computed(() =>
  subjects.value.find(({ key }) => key === clusterSubject.value) ??
    subjects.value[0]
);

export function ClusterView(): JSX.Element {
  const shown = shownSubject.value;
  if (!shown) return <Nothing />;
  return (
    <div class="cluster">
      <div class="cluster-subjects" role="group" aria-label="Subject">
        {subjects.value.map(({ key, kind, name, count }) => (
          <QuietButton
            key={key}
            aria-pressed={key === shown.key}
            onClick={() => clusterSubject.value = key}
          >
            {kind && <span class="hint">{kind}</span>}
            {name}
            <span class="subject-count">{countText(count)}</span>
          </QuietButton>
        ))}
        {staleAtMs.value !== undefined && (
          <span class="hint cluster-stale">
            as it was at {timeText(staleAtMs.value)}
          </span>
        )}
      </div>
      <div class="cluster-content" key={shown.key}>{shown.content()}</div>
    </div>
  );
}

function Nothing(): JSX.Element {
  const { actors, facts } = moment.value;
  const [title, sentence] = facts
    ? [
      "No other nodes yet",
      "This node is in no overlay, has no topology and no connection.",
    ]
    : actors.size === 0 && link.value !== "file"
    ? ["Loading…", "The node has not sent anything yet."]
    : [
      "No cluster",
      "This program is not a node.",
    ];
  return (
    <div class="empty">
      <strong>{title}</strong>
      <span>{sentence}</span>
    </div>
  );
}

function subjectsOf(
  { overlays, topologies, connections }: NodeFacts,
): readonly Subject[] {
  return [
    ...overlays.map((overlay) => ({
      key: `overlay ${overlay.name}`,
      kind: "overlay",
      name: overlay.name,
      count: overlay.memberCount ?? overlay.members.length,
      content: () => <Overlay overlay={overlay} />,
    })),
    ...topologies.map((topology) => ({
      key: `topology ${topology.name}`,
      kind: "topology",
      name: topology.name,
      count: topology.peerCount ?? topology.peers.length,
      content: () => <Topology topology={topology} />,
    })),
    ...connections.length === 0 ? [] : [{
      key: "connections",
      kind: "",
      name: "Connections",
      count: connections.length,
      content: () => <Connections connections={connections} />,
    }],
  ];
}
