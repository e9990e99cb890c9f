/**
 * The peers that a topology discovered.
 *
 * @module
 */
import { type Signal, signal } from "@preact/signals";
import type { JSX } from "preact";
import type { TopologyFacts } from "../../watch/frame.ts";
import { moment, selected } from "../model.ts";
import { agoText, countOf, countText } from "../words/durations.ts";
import { FactTable, NameCell, StateCell } from "./fact_table.tsx";
import { factsNow } from "./facts_now.ts";
import { idAt } from "../world.ts";
import { search } from "./search.ts";
import { selectWithin } from "./selection.ts";

const words: Signal<string> = signal("");

/** Time after a heartbeat until the bar is empty, in ms. */
const freshMs = 10_000;

type Peer = TopologyFacts["peers"][number];

export function Topology(
  { topology }: { readonly topology: TopologyFacts },
): JSX.Element {
  const { name, peers } = topology;
  const connected = new Set(
    moment.value.facts?.connections.map(({ node }) => node),
  );
  const { shown, more } = search(
    peers,
    words.value,
    ({ node, address, state }) => `${node} ${address} ${state}`,
  );
  const silent = peers.filter(({ state }) => state === "silent").length;
  return (
    <div class="topology">
      <div class="fact-head">
        <span>
          {countOf(peers.length, "peer")}{" "}
          discovered{silent > 0 && `, ${countText(silent)} of them silent`}
        </span>
        <input
          type="search"
          placeholder="Search peers"
          aria-label="Search peers by name, address or state"
          value={words.value}
          onInput={({ currentTarget }) => words.value = currentTarget.value}
        />
      </div>
      <FactTable
        label="Peers"
        columns={["Peer", "State", "Last seen", "Address", "Connected"]}
        rows={shown.map((peer) => (
          <PeerRow
            key={peer.node}
            peer={peer}
            topology={name}
            isConnected={connected.has(peer.node)}
            id={idAt(
              moment.value,
              `topologies/${name}/peers/pool/${peer.node}`,
            )}
          />
        ))}
        more={more}
        {...peers.length === 0 && { none: "No peer was discovered yet." }}
      />
    </div>
  );
}

function PeerRow(
  { peer, topology, isConnected, id }: {
    readonly peer: Peer;
    readonly topology: string;
    readonly isConnected: boolean;
    readonly id: string | undefined;
  },
): JSX.Element {
  const { node, address, state, lastSeenAtMs } = peer;
  const ageMs = Math.max(0, factsNow.value - lastSeenAtMs);
  const freshness = Math.max(0, 1 - ageMs / freshMs);
  return (
    <tr class={id !== undefined && id === selected.value ? "selected" : ""}>
      <NameCell
        name={node}
        go={id === undefined
          ? undefined
          : () => selectWithin(`topology ${topology}`, id)}
      />
      <StateCell state={state} />
      <td class="number">
        <span class="freshness" aria-hidden="true">
          <span style={{ width: `${freshness * 100}%` }} />
        </span>
        {agoText(ageMs)}
      </td>
      <td class="mono">{address}</td>
      <td>{isConnected ? "✓ yes" : <span class="hint">no</span>}</td>
    </tr>
  );
}
