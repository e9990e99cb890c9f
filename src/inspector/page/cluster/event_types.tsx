/**
 * What has become of an overlay's events on this node, by their type.
 *
 * @module
 */
import type { JSX } from "preact";
import type { OverlayFacts } from "../../watch/frame.ts";
import { countText } from "../words/durations.ts";
import { FactTable } from "./fact_table.tsx";

type TypeFacts = NonNullable<OverlayFacts["types"]>[number];

/** Types with losses come first. */
export function EventTypes(
  { overlay: { types = [] } }: { readonly overlay: OverlayFacts },
): JSX.Element | null {
  if (types.length === 0) return null;
  const sorted = [
    ...types.filter(hasLosses),
    ...types.filter((one) => !hasLosses(one)),
  ];
  return (
    <FactTable
      label="Events by type"
      columns={[
        "Type",
        "Published",
        "Dropped",
        "Refused",
        "Sent to others",
        "Delivered here",
      ]}
      rows={sorted.map((one) => (
        <tr key={one.type ?? ""}>
          <td class="mono">{one.type ?? <i>further types</i>}</td>
          <td class="number">{countText(one.published)}</td>
          <Losses counts={one.dropped} />
          <Losses counts={one.refused} />
          <td class="number">{countText(one.sent)}</td>
          <td class="number">{countText(one.delivered)}</td>
        </tr>
      ))}
      more={0}
    />
  );
}

function hasLosses({ dropped, refused }: TypeFacts): boolean {
  return Object.keys({ ...dropped, ...refused }).length > 0;
}

function Losses(
  { counts }: { readonly counts: TypeFacts["dropped"] },
): JSX.Element {
  const text = Object.entries(counts)
    .map(([reason, count]) =>
      `${countText(count)} ${reason.replaceAll("_", " ")}`
    ).join(", ");
  return (
    <td class="number">{text ? <span class="tally look">{text}</span> : 0}</td>
  );
}
