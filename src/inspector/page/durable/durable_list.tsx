/**
 * A list of durable actors: first those that are stuck, then all others by key. Pages are loaded while one scrolls.
 *
 * @module
 */
import { type Signal, useSignal } from "@preact/signals";
import type { CSSProperties, JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import type { DurableActor } from "../../watch/durable.ts";
import { LongList } from "../list/long_list.tsx";
import { node } from "../model.ts";
import { askForDurable } from "../requests.ts";
import { DurableRow } from "./durable_row.tsx";
import { type Loaded, nothingLoaded, withPage } from "./loaded.ts";
import { isNarrow } from "../shell/narrow.ts";
import { useUpdates } from "./updates.ts";

interface Query {
  readonly type: string;
  readonly isStuck?: boolean;
  readonly values?: readonly string[] | undefined;
  readonly keyPrefix?: string;
}

export function DurableList({ query }: { readonly query: Query }): JSX.Element {
  const { isStuck = false, ...wanted } = query;
  const stuck = useSignal(nothingLoaded);
  const others = useSignal<Loaded>({ actors: [], isComplete: isStuck });
  const problem = useSignal<string | undefined>(undefined);
  const table = useRef<HTMLDivElement>(null);
  const focused = useSignal<string | undefined>(undefined);
  const stuckIds = new Set(stuck.value.actors.map(({ id }) => id));
  const rows = [
    ...stuck.value.actors,
    ...stuck.value.isComplete
      ? others.value.actors.filter(({ id, status }) =>
        status !== "parked" && !stuckIds.has(id)
      )
      : [],
  ];
  const isComplete = stuck.value.isComplete && others.value.isComplete;

  const load = async (into: Signal<Loaded>, after: string | undefined) => {
    const found = await askForDurable<DurableActor[]>(node.peek(), {
      what: "list",
      ...wanted,
      after,
      ...(into === stuck &&
        { status: "parked", orFailing: true, orHeldUp: true }),
    });
    problem.value = "answer" in found ? undefined : found.reason;
    if ("answer" in found) {
      into.value = withPage(into.peek(), after, found.answer);
    }
  };
  const loadMore = () => {
    const into = stuck.peek().isComplete ? others : stuck;
    return load(into, into.peek().actors.at(-1)?.id);
  };
  /** Loads the page in view again. */
  const update = useUpdates(async () => {
    const top = table.current?.querySelector(".durable-row");
    const first = rows[indexOf(top)];
    const isAtStuck = first !== undefined && stuckIds.has(first.id);
    await load(stuck, isAtStuck ? idBefore(stuck.peek(), first) : undefined);
    if (isStuck) return;
    await load(others, isAtStuck ? undefined : idBefore(others.peek(), first));
  });

  const onKeyDown = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!step) return;
    event.preventDefault();
    const row = (event.target as Element).closest(".durable-row");
    const next = `[aria-rowindex="${indexOf(row) + step + 2}"] .durable-key`;
    table.current!.querySelector<HTMLElement>(next)?.focus();
  };

  if (rows.length === 0) {
    const text = isComplete ? "No actor matches." : "Loading…";
    return <div class="empty">{problem.value ?? text}</div>;
  }
  const kept = rows.findIndex(({ id }) => id === focused.value);
  return (
    <>
      {problem.value && (
        <p class="durable-problem" role="status">{problem.value}</p>
      )}
      <div
        ref={table}
        class="durable-table"
        role="table"
        aria-label="Actors"
        aria-rowcount={isComplete ? rows.length + 1 : -1}
        tabIndex={-1}
        onKeyDown={onKeyDown}
      >
        <div class="durable-columns" role="row" aria-rowindex={1}>
          {["Key", "State", "Changed", "Next", "Actions"].map((name) => (
            <span key={name} role="columnheader">{name}</span>
          ))}
        </div>
        <LongList
          items={isComplete ? rows : [...rows, undefined]}
          // Two lines, or one.
          heightPx={isNarrow.value ? 60 : 36}
          {...(kept >= 0 && { kept })}
          outer={{ role: "rowgroup" }}
          row={(actor, index, style) =>
            actor
              ? (
                <DurableRow
                  key={actor.id}
                  actor={actor}
                  index={index}
                  style={style}
                  onFocus={() => focused.value = actor.id}
                  onChange={() => {
                    table.current?.focus();
                    update();
                  }}
                />
              )
              : (
                <More
                  key="more"
                  load={loadMore}
                  // Another attempt follows when the next update succeeds.
                  after={`${stuck.value.actors.length} ${others.value.actors.length} ${problem.value}`}
                  style={style}
                />
              )}
        />
      </div>
    </>
  );
}

/** Loads the next page when it comes into view. */
function More({ load, after, style }: {
  readonly load: () => Promise<void>;
  readonly after: string;
  readonly style: CSSProperties;
}): JSX.Element {
  useEffect(() => void load(), [after]);
  return (
    <div class="durable-more" role="row" style={style}>
      <span role="cell">Loading…</span>
    </div>
  );
}

/** The position of a row in the list; -1 without one. */
function indexOf(row: Element | null | undefined): number {
  return Number(row?.ariaRowIndex ?? 1) - 2;
}

function idBefore(
  { actors }: Loaded,
  first: DurableActor | undefined,
): string | undefined {
  return first && actors.findLast(({ id }) => id < first.id)?.id;
}
