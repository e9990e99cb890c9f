/**
 * The recent events of the selected actor that its list of events lacks, because the page didn't watch it then.
 *
 * @module
 */
import type { JSX } from "preact";
import { eventText } from "../../chart/trigger.ts";
import { isTrouble, outcomeText } from "../../watch/recent.ts";
import { filter } from "../actor/event_filter.ts";
import { keyedTypeOf } from "../durable/type_state.ts";
import { about, durableId, link, node, selectedPath } from "../model.ts";
import { Link } from "../shell/buttons.tsx";
import { history } from "../timeline/steps.ts";
import { seekerOf } from "../words/sought.ts";
import { foldsOf } from "./folds.ts";
import { RecentRows } from "./recent_rows.tsx";
import { type Found, searchRecent } from "./recent_state.ts";
import { useRecent } from "./use_recent.ts";

export function EarlierEvents(): JSX.Element | null {
  const program = `${about.value?.program}/`, path = selectedPath.value;
  const actor = path?.startsWith(program)
    ? path.slice(program.length)
    : durableId.value;
  if (actor === undefined || link.value === "file") return null;
  return <Earlier key={node.value} actor={actor} />;
}

function Earlier({ actor }: { readonly actor: string }): JSX.Element | null {
  const isKey = durableId.value !== undefined;
  const isDurable = isKey && !keyedTypeOf(actor);
  const steps = history.value?.steps ?? [];
  const firstMs = steps[0]?.atMs ?? Infinity;
  // The page itself gets all later events of a named actor, and those of a key once it has seen it run.
  const isComplete = !isKey || !isDurable && firstMs < Infinity;
  const { answer, problem } = useRecent(
    { actor },
    isComplete,
    firstMs < Infinity ? 1 : 0,
  );
  if (!answer) return problem ? <p class="durable-problem">{problem}</p> : null;
  const shown = node.value ?? about.value?.nodes[0]?.name;
  const watched = new Set(steps.map(({ atMs }) => Math.floor(atMs / 1_000)));
  const isLacking = (event: Found): boolean => {
    if (!isKey && event.node !== shown) return false;
    // A stored history doesn't say which events were ignored, undone or duplicates.
    if (event.outcome === "duplicate") return true;
    if (isDurable && (isTrouble(event.outcome) || event.isUncommitted)) {
      return true;
    }
    // Steps have the rounded time of their own node's clock.
    const source = answer.nodes.find(({ node }) => node === event.node)!;
    const shiftMs = "shiftMs" in source ? source.shiftMs : 0;
    const atMs = event.atMs - shiftMs, second = Math.round(atMs / 1_000);
    // The page has missed a later event if it has no step near it, as after a visit to another node.
    return atMs < firstMs - 1 ||
      !watched.has(second) && !watched.has(second - 1);
  };
  const matches = seekerOf(filter.value ?? "");
  const events = answer.events.filter(isLacking).filter((event) =>
    matches(`${eventText(event.type)} ${outcomeText(event)} ${event.payload}`)
  );
  if (events.length === 0) return null;
  return (
    <div class="recent-earlier" role="group" aria-label="Kept by the node">
      <h3 class="hint">
        Kept by the node
        <Link
          onClick={() =>
            searchRecent(actor.slice(isKey ? actor.indexOf("/") + 1 : 0))}
        >
          Search all nodes
        </Link>
      </h3>
      <RecentRows
        folds={foldsOf(events, actor).map((fold) => fold.toReversed())
          .reverse()}
        open={(event) => searchRecent(actor, event)}
      />
    </div>
  );
}
