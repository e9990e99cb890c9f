/**
 * The right column: what the selected actor can do next, its context, and its events.
 *
 * @module
 */
import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { useChart } from "../chart/use_chart.ts";
import { Logs } from "../durable/logs.tsx";
import { selectedPath } from "../model.ts";
import { Later } from "../shell/later.tsx";
import { part } from "../shell/places.ts";
import { showsSubtree } from "../subtree/subtree_state.ts";
import { crashShown, rowShown } from "../timeline/steps.ts";
import { ActorHead } from "./actor_head.tsx";
import { Context } from "./context.tsx";
import { CrashCard } from "./crash_card.tsx";
import { EventList } from "./event_list.tsx";
import { NextList } from "./next_list.tsx";
import { PostponedList } from "./postponed_list.tsx";

export function ActorPanel(): JSX.Element {
  const row = rowShown.value;
  const crash = crashShown.value;
  const chart = useChart(row?.chart ?? crash?.chart);
  const top = useRef<HTMLDivElement>(null);
  useEffect(() => top.current!.scrollTo(0, 0), [crash?.sequence]);
  return (
    <section class="story" aria-label="Selected actor" key={selectedPath.value}>
      {part.value === "cluster" && <ActorHead />}
      <div class="story-top" ref={top} tabIndex={-1}>
        {!crash && <PostponedList />}
        {crash
          ? <CrashCard crash={crash} chart={chart ?? undefined} />
          : showsSubtree.value
          ? <Later name="SubtreePanel" isQuiet />
          : row && chart && <NextList row={row} chart={chart} />}
        {row && !showsSubtree.value && <Context row={row} />}
        <Logs />
      </div>
      <EventList chart={chart ?? undefined} />
    </section>
  );
}
