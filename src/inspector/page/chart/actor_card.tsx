/**
 * An actor without a chart, and its children by state.
 *
 * @module
 */
import type { JSX } from "preact";
import type { ActorKind, ActorRow } from "../../watch/frame.ts";
import { moment, select } from "../model.ts";
import { QuietButton } from "../shell/buttons.tsx";
import { Icon, ToneMark } from "../shell/icons.tsx";
import { countText } from "../words/durations.ts";
import { groupsOf, type StateGroup } from "./child_states.ts";

const descriptions: Readonly<Record<ActorKind, string>> = {
  supervisor: "Starts its children, and restarts them when they crash.",
  pool: "Contains actors of one kind, whose number changes.",
  port: "Does I/O, such as a socket or a server. It has no states.",
  machine: "A state machine whose chart is unknown.",
  promise: "A promise. It ends with a result.",
  callback: "A function that sends and receives events.",
  observable: "An observable. It emits values.",
  transition: "A reducer. Each event makes a new state from the last one.",
  other: "An actor with logic of its own.",
};

export function ActorCard({ row }: { readonly row: ActorRow }): JSX.Element {
  const { kind, events, crash } = row;
  const { actors, children } = moment.value;
  const groups = groupsOf(children.get(row.id) ?? [], actors);
  const total = groups.reduce((sum, { count }) => sum + count, 0);
  return (
    <div class="actor-card">
      <p>
        <span class={`kind kind-${kind}`} title={kind}>
          <Icon name={kind} />
        </span>{" "}
        {descriptions[kind]}
      </p>
      <dl class="actor-card-facts">
        <div>
          <dt>Events</dt>
          <dd>{countText(events)}</dd>
        </div>
        <div>
          <dt>Children</dt>
          <dd>{countText(total)}</dd>
        </div>
      </dl>
      {crash && row.status === "error" && (
        <p class="actor-card-crash">{crash.causes[0]}</p>
      )}
      {groups.length > 0 && (
        <>
          <h3>Their states</h3>
          <ul class="actor-card-states bare">
            {groups.map((group) => (
              <GroupRow key={group.state} {...group} total={total} />
            ))}
          </ul>
        </>
      )}
    </div>
  );
}

function GroupRow(
  { state, tone, count, first, total }: StateGroup & { readonly total: number },
): JSX.Element {
  return (
    <li>
      <QuietButton title="Select the first one" onClick={() => select(first)}>
        <ToneMark tone={tone} />
        <span class="actor-card-state clipped">{state}</span>
        <svg
          class="actor-card-bar"
          aria-hidden="true"
          preserveAspectRatio="none"
          viewBox="0 0 100 1"
        >
          <rect class={`bar-${tone}`} width={100 * count / total} height="1" />
        </svg>
        <span class="actor-card-count">{countText(count)}</span>
      </QuietButton>
    </li>
  );
}
