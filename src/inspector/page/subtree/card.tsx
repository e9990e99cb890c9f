/**
 * One card of the drawing: an actor, a hosted type, or a count of folded actors.
 *
 * @module
 */
import type { JSX } from "preact";
import type { ActorRow } from "../../watch/frame.ts";

import { actionsFor } from "../actor/actor_actions.tsx";
import { callers, memberLabels } from "../cluster/labels.ts";
import { totalText } from "../durable/type_state.ts";
import { Crashes } from "../durable/types.tsx";
import { moment, nowMs, past, select, selected } from "../model.ts";
import { Icon, type IconName, ToneMark } from "../shell/icons.tsx";
import { Restarts, shortState } from "../tree/tree_row.tsx";
import { countOf, countText } from "../words/durations.ts";
import { stateOf } from "../words/state_text.ts";
import { isTroubled, toneOf } from "../words/tone.ts";
import type { Branch } from "./branches.ts";
import { isFault, type Mark } from "./marks.ts";
import type { Card } from "./places.ts";
import { focusPanelIfLost } from "../shell/focus.ts";
import { explainCrash, stuckIn, typeOf } from "./shown.ts";
import { listedKey, prefersChart } from "./subtree_state.ts";

/** Each mark has an icon and words, so that it doesn't depend on its colour. */
export const markLooks: Readonly<
  Record<Mark, { readonly icon: IconName; readonly text: string }>
> = {
  crashed: { icon: "crash", text: "crashed" },
  restarted: { icon: "restart", text: "restarted with the crashed one" },
  "gave-up": { icon: "lost", text: "gave up" },
  backoff: { icon: "timer", text: "in backoff" },
  held: { icon: "pause", text: "waits for a sibling" },
  renewed: { icon: "restart", text: "restarted, no crash" },
};

interface CardProps {
  readonly card: Card;
  /** Whether it has just received an event. */
  readonly isBusy: boolean;
  /** Whether the tab key leads here. */
  readonly isCurrent: boolean;
  /** Its messages in words, while it is pointed at or focused. */
  readonly description: string | undefined;
  /** Asks whether to crash the actor. */
  readonly crash: (row: ActorRow) => void;
}

export function CardView(props: CardProps): JSX.Element {
  const { card, isBusy, isCurrent, description, crash } = props;
  const { key, row, mark, count, isGone, x, y, width, height } = card;
  const type = count ? undefined : typeOf(row);
  const name = nameOf(card), state = stateText(card);
  const unhealthy = type ? stuckIn(type) : card.unhealthy ?? 0;
  const crashes = past.value ? undefined : type?.crashes;
  const tabIndex = isCurrent ? 0 : -1;
  const label = [
    name,
    !count && (type ? "hosted type" : row.kind),
    state,
    mark && markLooks[mark].text !== state && markLooks[mark].text,
    !isGone && isTroubled(row) && "needs attention",
    unhealthy > 0 && `${countText(unhealthy)} unhealthy`,
    crashes && `${countText(crashes.count)} crashed`,
    !count && row.restarts > 0 && `restarted ${countOf(row.restarts, "time")}`,
  ].filter(Boolean).join(", ");
  const extent = `--share:${shareOf(card)}%;--fold:${card.foldPx ?? 0}px`;
  const kind = count ? "count" : row.kind;
  const look = mark ?? (isGone ? "gone" : toneOf(row));
  const icon = type
    ? type.keyCount === undefined ? "durable" : "cluster"
    : kind !== "machine" && kind !== "count" && !isTroubled(row) && kind;
  return (
    <div
      role="treeitem"
      class={`subtree-card kind-${kind} is-${look} ${
        card.foldPx ? "is-folded" : ""
      }`}
      data-key={key}
      aria-description={description}
      aria-level={card.level}
      aria-selected={listedKey.value === key}
      aria-disabled={isGone && !isFault(mark)}
      tabIndex={tabIndex}
      style={`left:${x}px;top:${y}px;width:${width}px;height:${height}px;${extent}`}
      onClick={() => open(card)}
    >
      <span class="unseen">{label}</span>
      <div class="subtree-face" title={titleOf(card, label)} aria-hidden="true">
        {mark
          ? <Icon name={markLooks[mark].icon} />
          : icon
          ? <Icon name={icon} />
          : <ToneMark tone={toneOf(row)} isBusy={isBusy} />}
        <b>{name}</b>
        <span>{state}</span>
        {unhealthy > 0 && !(count && isTroubled(row)) && (
          <span class="tally look">
            <ToneMark tone="troubled" />
            {countText(unhealthy)}
          </span>
        )}
        {crashes && <Crashes {...crashes} />}
        {!count && <Restarts {...row} />}
      </div>
      {card.helpers.filter((one) => !one.isGone || isFault(one.mark))
        .map((one) => <Helper key={one.key} {...{ one, tabIndex }} />)}
      {!count && !isGone && row.status === "active" && row.parent &&
        actionsFor(row, key).includes("crash") && (
        <button
          type="button"
          class="subtree-crash"
          title={`Crash ${name}`}
          tabIndex={tabIndex}
          onClick={(event) => {
            event.stopPropagation();
            // The dialog gives the focus back, and this button is hidden by then.
            event.currentTarget.parentElement!.focus();
            crash(row);
          }}
        >
          <Icon name="crash" />
        </button>
      )}
    </div>
  );
}

/** A port, callback or promise, as an icon on the card of its machine. */
function Helper(
  { one, tabIndex }: { readonly one: Branch; readonly tabIndex: number },
): JSX.Element {
  const { key, row, mark } = one;
  const about = mark ? markLooks[mark].text : stateOf(row);
  return (
    <button
      type="button"
      class={`subtree-helper is-${mark ?? toneOf(row)}`}
      data-key={key}
      title={`${row.name}, ${row.kind}, ${about}`}
      tabIndex={tabIndex}
      onClick={(event) => {
        event.stopPropagation();
        open(one);
      }}
    >
      <Icon name={isFault(mark) ? "crash" : row.kind} />
    </button>
  );
}

/** A click on a crash explains it, one on a count lists its actors, and any other opens the actor. */
export function open({ key, row, mark, count, isGone }: Branch): void {
  const isTop = row.id === selected.peek();
  focusPanelIfLost();
  if (isFault(mark)) explainCrash(key);
  else if (isGone) return;
  else if (count) listedKey.value = listedKey.peek() === key ? undefined : key;
  else if (isTop) prefersChart.value = true;
  else select(row.id);
}

export function nameOf({ key, row, count }: Branch): string {
  if (count) return `${countText(count.ids.length)} ${count.label}`;
  return callers.value.get(key) ?? memberLabels.value.get(key) ?? row.name;
}

function stateText(card: Branch): string {
  const { row, mark, count, isGone, seenAtMs } = card;
  if (count) {
    const share = shareOf(card);
    return share > 0 && share < 1 ? "< 1 %" : `${Math.round(share)} %`;
  }
  if (mark === "held") return "waiting";
  if (mark === "backoff" || mark === "gave-up") return markLooks[mark].text;
  if (isGone && isFault(mark)) return "crashed";
  if (isGone) return seenAtMs > nowMs() + 500 ? "not running" : "stopped";
  const type = typeOf(row);
  // The numbers of a type are not recorded.
  if (type && !past.value && type.problem === undefined) {
    return totalText(type);
  }
  if (row.kind === "pool") return countOf(sizeOf(row.id), "member");
  return row.value === "supervising" && row.strategy || shortState(row) ||
    stateOf(row);
}

function titleOf({ key, row, mark, count }: Branch, label: string): string {
  if (count) return `${label}\nClick to list them.`;
  const cause = isFault(mark) && row.crash?.causes.at(-1);
  const more = cause ? `\n${cause}\nClick for the explanation.` : "";
  return `${key}\n${label}${more}`;
}

/** The percentage of its family that a count stands for. */
function shareOf({ row, count }: Branch): number {
  return count?.ids.length ? 100 * count.ids.length / sizeOf(row.parent) : 0;
}

function sizeOf(id: string | undefined): number {
  return moment.peek().children.get(id)?.length ?? 0;
}
