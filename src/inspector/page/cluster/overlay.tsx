/**
 * An overlay: its members around this node and as a list, and the traffic of its bridge.
 *
 * @module
 */
import { type Signal, signal } from "@preact/signals";
import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import type { MemberFacts, OverlayFacts } from "../../watch/frame.ts";
import { moment, selected } from "../model.ts";
import { recording } from "../timeline/playhead.ts";
import { agoText, countOf, countText, rateText } from "../words/durations.ts";
import { EventTypes } from "./event_types.tsx";
import { FactTable, NameCell, StateCell } from "./fact_table.tsx";
import { factsNow } from "./facts_now.ts";
import { lookAround } from "./glances.ts";
import { memberLabel } from "./labels.ts";
import { isGenerated } from "./member_label.ts";
import { idAt } from "../world.ts";
import { statesOf } from "./ring.ts";
import { RingDrawing } from "./ring_drawing.tsx";
import { search } from "./search.ts";
import { selectWithin } from "./selection.ts";
import { StateMark } from "./state_mark.tsx";
import { Subscribers } from "./subscribers.tsx";
import {
  type Traffic,
  trafficName,
  trafficOf,
  trafficSpanMs,
} from "./traffic.ts";

/** Search for members. */
const words: Signal<string> = signal("");

/** Lists only members in this state. */
const only: Signal<string | undefined> = signal(undefined);

export function Overlay(
  { overlay }: { readonly overlay: OverlayFacts },
): JSX.Element {
  const { atMs } = moment.value;
  const { name, members } = overlay;
  // Only the other nodes know which generated name is theirs.
  const isUnnamed = members.some((member) => isGenerated(member.name));
  useEffect(() => isUnnamed ? lookAround() : undefined, [isUnnamed]);
  const told = recording.value.traffic(atMs - trafficSpanMs, atMs);
  const traffic = trafficOf(overlay, told, atMs);
  const idOf = (member: MemberFacts) =>
    idAt(moment.value, `overlays/${name}/members/pool/${member.name}`);
  const choose = (member: MemberFacts) => {
    const id = idOf(member);
    if (id !== undefined) selectWithin(`overlay ${name}`, id);
    else words.value = member.name;
  };
  return (
    <div class="overlay">
      <div class="overlay-picture">
        <RingDrawing
          overlay={overlay}
          traffic={traffic}
          nowMs={factsNow.value}
          isSelected={(member) =>
            selected.value !== undefined && idOf(member) === selected.value}
          onMember={choose}
          onState={(state) => only.value = state}
        />
      </div>
      <div class="overlay-facts">
        <States members={members} />
        <TrafficCounts traffic={traffic} />
        <EventTypes overlay={overlay} />
        <Members members={members} idOf={idOf} choose={choose} />
        <Subscribers overlay={overlay} words={words.value} />
      </div>
    </div>
  );
}

function States(
  { members }: { readonly members: readonly MemberFacts[] },
): JSX.Element {
  return (
    <div class="states" role="group" aria-label="Members by state">
      {statesOf(members).map(({ state, count }) => (
        <button
          type="button"
          key={state}
          class={`state-chip state-${state}`}
          aria-pressed={only.value === state}
          title={`Show only ${state} members`}
          onClick={() => only.value = only.value === state ? undefined : state}
        >
          <StateMark state={state} />
          <strong>{countText(count)}</strong>
          {state}
        </button>
      ))}
    </div>
  );
}

function TrafficCounts(
  { traffic }: { readonly traffic: readonly Traffic[] },
): JSX.Element | null {
  if (traffic.length === 0) return null;
  return (
    <dl class="traffic">
      {traffic.map(({ kind, count, perSecond }) => (
        <div key={kind}>
          <dt>{trafficName(kind)}</dt>
          <dd>
            {perSecond !== undefined && <strong>{rateText(perSecond)}</strong>}
            {" "}
            <span class="hint" title="In all">{countText(count)}</span>
          </dd>
        </div>
      ))}
    </dl>
  );
}

function Members(
  { members, idOf, choose }: {
    readonly members: readonly MemberFacts[];
    readonly choose: (member: MemberFacts) => void;
    readonly idOf: (member: MemberFacts) => string | undefined;
  },
): JSX.Element {
  const hasClients = members.some(({ side }) => side === "bridge");
  const inState = only.value === undefined
    ? members
    : members.filter(({ state }) => state === only.value);
  const { shown, more } = search(
    inState,
    words.value,
    (one) =>
      `${memberLabel(one)} ${one.name} ${one.address} ${one.state} ${one.side}`,
  );
  return (
    <>
      <input
        type="search"
        class="member-search"
        placeholder={`Search ${countOf(members.length, "member")}`}
        aria-label="Search members by name, address or state"
        value={words.value}
        onInput={({ currentTarget }) => words.value = currentTarget.value}
      />
      <FactTable
        label="Members"
        columns={[
          ...["Member", "State", "Heard", "Address"],
          ...hasClients ? ["Side"] : [],
        ]}
        rows={shown.map((member) => (
          <MemberRow
            key={`${member.side} ${member.name}`}
            member={member}
            id={idOf(member)}
            choose={() => choose(member)}
            isSided={hasClients}
          />
        ))}
        more={more}
      />
    </>
  );
}

function MemberRow(
  { member, id, choose, isSided }: {
    readonly member: MemberFacts;
    readonly id: string | undefined;
    readonly choose: () => void;
    readonly isSided: boolean;
  },
): JSX.Element {
  const { name, address, state, side, lastSeenAtMs } = member;
  return (
    <tr class={id !== undefined && id === selected.value ? "selected" : ""}>
      <NameCell
        name={memberLabel(member)}
        title={name}
        go={id === undefined ? undefined : choose}
      />
      <StateCell state={state} />
      <td class="number">{agoText(factsNow.value - lastSeenAtMs)}</td>
      <td class="mono">{address}</td>
      {isSided && <td>{side === "bridge" ? "client here" : "group"}</td>}
    </tr>
  );
}
