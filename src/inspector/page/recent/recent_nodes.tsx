/**
 * Says how far back the recent events of each node reach, and turns them on and off.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import type { RecentAnswer } from "../../watch/recent.ts";
import { Confirmation } from "../actor/confirmation.tsx";
import { disconnected } from "../cluster/glances.ts";
import { about } from "../model.ts";
import { switchRecent } from "../requests.ts";
import { announce } from "../shell/announcements.ts";
import { shortName } from "../shell/node_menu.tsx";
import { countText, timeText } from "../words/durations.ts";
import { openEvent } from "./recent_state.ts";

type Nodes = RecentAnswer["nodes"];

export function isOff(node: Nodes[number]): boolean {
  return "isOff" in node;
}

/** Whether a node keeps events, but not their details. */
export function lacksDetails(node: Nodes[number]): boolean {
  return !("unknown" in node) && !node.hasDetails;
}

export function Reach(
  { nodes, hasAdvice }: { readonly nodes: Nodes; readonly hasAdvice: boolean },
): JSX.Element {
  const gone = disconnected.value
    .filter((name) => nodes.every(({ node }) => node !== name))
    .map((node) => ({ node, unknown: "It has disconnected" }));
  return (
    <ul class="recent-reach hint bare" aria-label="Searched nodes" tabIndex={0}>
      {[...gone, ...nodes].map((one) => (
        <li key={one.node} title={one.node}>
          <strong>{shortName(one.node)}</strong>{" "}
          {"unknown" in one && <span class="tally look">unknown</span>}{" "}
          {reachText(one)}
        </li>
      ))}
      {hasAdvice && nodes.some(isOff) && (
        <li>
          <HowToTurnOn />
        </li>
      )}
    </ul>
  );
}

function reachText(node: Nodes[number]): string {
  if ("unknown" in node) {
    return isOff(node) ? "It keeps no events" : node.unknown;
  }
  const { sinceMs, ticksSinceMs, unlisted, shiftMs } = node;
  return [
    `since ${timeText(sinceMs)}`,
    ticksSinceMs > sinceMs && `frequent events since ${timeText(ticksSinceMs)}`,
    !node.hasDetails && "without details",
    unlisted > 0 && `${countText(unlisted)} more left out`,
    shiftMs !== 0 && `times corrected by ${Math.round(shiftMs)} ms`,
  ].filter(Boolean).join(", ");
}

export function HowToTurnOn(): JSX.Element {
  return (
    <span>
      To keep events, start each node with <code>recent_events: true</code> or
      {" "}
      <code>--recent-events</code>. The superuser can also turn them on here,
      until the nodes restart. Every viewer can then read their payloads.
    </span>
  );
}

export function HowToGetDetails(): JSX.Element {
  return (
    <span>
      To see transitions, changes, sends and inputs, start each node with{" "}
      <code>recent_details: true</code> or{" "}
      <code>--recent-details</code>. The superuser can also press{" "}
      <i>Keep details</i>.
    </span>
  );
}

export function Switch(
  { nodes, onChange }: { readonly nodes: Nodes; readonly onChange: () => void },
): JSX.Element | null {
  const isAsking = useSignal(false);
  if (!about.value?.viewer.may.restart) return null;
  const turn = async (on: boolean, withDetails = false): Promise<void> => {
    isAsking.value = false;
    const problem = await switchRecent(on, withDetails);
    const what = withDetails ? "details" : "recent events";
    announce(problem ?? `Turned ${what} ${on ? "on" : "off"}`, {
      isBad: problem !== undefined,
    });
    openEvent(undefined);
    onChange();
  };
  return (
    <div class="actions">
      {nodes.some(isOff) && (
        <button
          type="button"
          class="main"
          onClick={() => turn(true)}
        >
          Turn on
        </button>
      )}
      {nodes.some(lacksDetails) && (
        <button
          type="button"
          title="Every viewer can then search the values that actors overwrite."
          onClick={() => turn(true, true)}
        >
          Keep details
        </button>
      )}
      {nodes.some((node) => !("unknown" in node)) && (
        <button
          type="button"
          onClick={() => isAsking.value = true}
        >
          Turn off
        </button>
      )}
      {isAsking.value && (
        <Confirmation
          title="Turn off recent events?"
          about="All connected nodes"
          warning="They discard the events that they have kept."
          verb="Turn off"
          confirm={() => turn(false)}
          cancel={() => isAsking.value = false}
        />
      )}
    </div>
  );
}
