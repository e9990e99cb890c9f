/**
 * The keys of a type without a store, on the nodes that run them.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import { durablePage, type DurableType } from "../../watch/durable.ts";
import type { KeyHost, ListedKey } from "../../watch/keyed.ts";
import { useUpdates } from "../durable/updates.ts";
import { node, selectDurable } from "../model.ts";
import { askForDurable } from "../requests.ts";
import { QuietButton } from "../shell/buttons.tsx";
import { Icon, ToneMark } from "../shell/icons.tsx";
import { shortName } from "../shell/node_menu.tsx";
import { nowSlow } from "../shell/ticks.ts";
import { shortState } from "../tree/tree_row.tsx";
import { agoText, countOf, countText } from "../words/durations.ts";
import { toneOf } from "../words/tone.ts";
import { type Place, placesAfter } from "./moves.ts";
import { type Saves, useSaves } from "./saves.ts";
import { Top } from "./top_keys.tsx";
import { MissingNote } from "../shell/missing_nodes.tsx";

/** Short enough to see keys move, in ms. */
const pauseMs = 1_000;

const byKey = new Intl.Collator("en", { numeric: true });

export function KeysView(
  { type: described }: { readonly type: DurableType },
): JSX.Element {
  const type = described.name;
  const typed = useSignal("");
  const saves = useSaves(described, typed.value);
  const hosts = useSignal<readonly KeyHost[] | undefined>(undefined);
  const places = useSignal<ReadonlyMap<string, Place>>(new Map());
  const problem = useSignal<string | undefined>(undefined);
  useUpdates(
    async () => {
      const keyPrefix = typed.peek();
      const found = await askForDurable<KeyHost[] | null>(node.peek(), {
        what: "keys",
        type,
        keyPrefix,
      });
      if (keyPrefix !== typed.peek()) return;
      problem.value = "answer" in found ? undefined : found.reason;
      if (!("answer" in found)) return;
      hosts.value = found.answer ?? [];
      places.value = placesAfter(places.peek(), hosts.value, performance.now());
    },
    typed.value,
    pauseMs,
  );
  const atLeast = hosts.value?.some((it) => it.problem) ? "At least " : "";
  const all = hosts.value?.reduce((sum, { count }) => sum + count, 0) ?? 0;
  return (
    <section class="durable" aria-label={`Actors by key: ${type}`}>
      <header class="actor-head">
        <div>
          <h2>{type}</h2>
          <p>
            {hosts.value
              ? `${atLeast}${countOf(all, "key")} in the memory of ${
                countOf(hosts.value.length, "node")
              }`
              : "Loading…"}
          </p>
        </div>
      </header>
      <MissingNote />
      <Top type={type} />
      <label class="durable-search">
        <Icon name="search" />
        <input
          type="search"
          aria-label="Search by key"
          placeholder="Beginning of a key"
          autocomplete="off"
          spellcheck={false}
          value={typed.value}
          onInput={({ currentTarget }) => typed.value = currentTarget.value}
        />
      </label>
      {problem.value && (
        <p class="durable-problem" role="status">{problem.value}</p>
      )}
      <Crashes type={type} hosts={hosts.value ?? []} />
      <div class="key-hosts">
        {hosts.value?.map((host) => (
          <Host key={host.node} type={type} host={host} places={places.value} />
        ))}
        {saves && <Saved type={type} {...saves} />}
      </div>
    </section>
  );
}

function Saved(
  { type, saves, problem }: Saves & { readonly type: string },
): JSX.Element {
  return (
    <section class="key-host" aria-label="In the store">
      <h3>In the store</h3>
      {problem !== undefined
        ? <p class="durable-reason">{problem}</p>
        : saves.length === 0 && <p class="hint">No saves</p>}
      {saves.toSorted((a, b) => byKey.compare(a.id, b.id)).map((
        { id, value, changedAtMs, postponed },
      ) => (
        <QuietButton key={id} title={id} onClick={() => selectDurable(id)}>
          <span class="tree-name mono">{id.slice(type.length + 1)}</span>
          <Postponed count={postponed} />
          <span class="tree-state key-saved">
            {value && `${value}, `}saved {agoText(nowSlow.value - changedAtMs)}
          </span>
        </QuietButton>
      ))}
      {saves.length === durablePage && (
        <p class="hint">There may be more. Search to find them.</p>
      )}
    </section>
  );
}

/** The latest crash of each key, the last one first. */
function Crashes(
  { type, hosts }: {
    readonly type: string;
    readonly hosts: readonly KeyHost[];
  },
): JSX.Element | null {
  const all = hosts.flatMap(({ crashes = [] }) => crashes)
    .sort((a, b) => b.atMs - a.atMs);
  if (all.length === 0) return null;
  return (
    <section class="key-crashes" aria-label="Crashes">
      {Array.from(
        Map.groupBy(all, ({ key }) => key),
        ([key, crashes]) => (
          <QuietButton
            key={key}
            title={crashes[0]!.error}
            onClick={() => selectDurable(`${type}/${key}`)}
          >
            <ToneMark tone="crashed" />
            <span class="tree-name mono">{key}</span>
            <span class="hint">
              crashed {crashes.length > 1 && `${crashes.length} times, last `}
              {agoText(nowSlow.value - crashes[0]!.atMs)}
            </span>
            <span class="key-error">{crashes[0]!.error}</span>
          </QuietButton>
        ),
      )}
    </section>
  );
}

function Host(
  { type, host: { node, count, keys, hasMore, problem }, places }: {
    readonly type: string;
    readonly host: KeyHost;
    readonly places: ReadonlyMap<string, Place>;
  },
): JSX.Element {
  return (
    <section class="key-host" aria-label={node}>
      <h3>
        <span class="mono">{node}</span>
        {problem === undefined && (
          <span class="subject-count">{countText(count)}</span>
        )}
      </h3>
      {problem !== undefined
        ? <p class="durable-reason">{problem}</p>
        : keys.length === 0 && (
          <p class="hint">{count === 0 ? "No keys" : "No key matches."}</p>
        )}
      {keys.toSorted((a, b) => byKey.compare(a.key, b.key)).map((one) => {
        const place = places.get(one.key);
        return (
          <Key
            key={one.key}
            type={type}
            listed={one}
            from={place?.node === node ? place.from?.node : undefined}
          />
        );
      })}
      {hasMore && <p class="hint">There are more. Search to find them.</p>}
    </section>
  );
}

function Key(
  { type, listed: { key, row, postponed }, from }: {
    readonly type: string;
    readonly listed: ListedKey;
    /** The node that it has just come from. */
    readonly from: string | undefined;
  },
): JSX.Element {
  return (
    <button
      type="button"
      class={from === undefined ? "quiet" : "quiet moved"}
      title={key}
      onClick={() => selectDurable(`${type}/${key}`)}
    >
      <ToneMark tone={toneOf(row)} />
      <span class="tree-name mono">{key}</span>
      {from !== undefined && (
        <span class="key-from clipped">from {shortName(from)}</span>
      )}
      <Postponed count={postponed} />
      <span class="tree-state">{shortState(row)}</span>
    </button>
  );
}

function Postponed(
  { count }: { readonly count: number | undefined },
): JSX.Element | null {
  if (count === undefined) return null;
  return <span class="tally look">{countText(count)} postponed</span>;
}
