/**
 * The subscribers of an overlay, and how this node's events reach them.
 *
 * @module
 */
import type { JSX } from "preact";
import type { OverlayFacts } from "../../watch/frame.ts";
import { countText } from "../words/durations.ts";
import { FactTable } from "./fact_table.tsx";
import { memberLabel } from "./labels.ts";
import { search } from "./search.ts";

/** How a subscription to a wildcard travels. */
const wildcardPrefix = /^rookery\.match:/;

export function Subscribers(
  { overlay, words }: {
    readonly overlay: OverlayFacts;
    readonly words: string;
  },
): JSX.Element | null {
  const { subscribers = [], subscriberCount = 0, members } = overlay;
  if (subscribers.length === 0) return null;
  const named = subscribers.map((subscriber) => {
    const { member, client } = subscriber;
    const known = members.find(({ name }) => name === member);
    const other = known ? memberLabel(known) : member;
    const label = member === overlay.memberName ? "this node" : other;
    return { ...subscriber, name: client ? `${client} on ${label}` : label };
  }).sort((a, b) => a.name.localeCompare(b.name));
  const { shown } = search(named, words, (one) => `${one.name} ${one.types}`);
  const unlisted = subscriberCount - subscribers.length;
  return (
    <>
      <FactTable
        label="Subscribers"
        columns={["Subscriber", "Backlog", "Round trip", "Repairs", "Types"]}
        rows={shown.map((one, index) => (
          <tr key={index}>
            <td class="mono">{one.name}</td>
            <Count title="Events that wait for it" value={one.backlog} />
            <td class="number">
              {one.roundTripMs === undefined
                ? "–"
                : `${one.roundTripMs.toFixed(1)} ms`}
            </td>
            <Count title="Retransmissions" value={one.retransmissions} />
            <td class="mono">
              {one.types.map((type) => type.replace(wildcardPrefix, "")).join(
                ", ",
              )}
              {one.typeCount > one.types.length &&
                ` and ${countText(one.typeCount - one.types.length)} more`}
            </td>
          </tr>
        ))}
        more={0}
      />
      {unlisted > 0 && (
        <p class="hint">{countText(unlisted)} more, with no larger backlog.</p>
      )}
    </>
  );
}

function Count(
  { title, value }: { readonly title: string; readonly value?: number },
): JSX.Element {
  const text = value === undefined ? "–" : countText(value);
  return <td class="number" title={title}>{text}</td>;
}
