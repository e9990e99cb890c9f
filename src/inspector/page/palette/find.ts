/**
 * Finds actors, commands and nodes for the command palette.
 *
 * @module
 */
import type { DurableActor, DurableType } from "../../watch/durable.ts";
import type { ActorRow } from "../../watch/frame.ts";
import type { KeyHost } from "../../watch/keyed.ts";
import { callers } from "../cluster/labels.ts";
import { durableTypes, keyedTypes, totalText } from "../durable/type_state.ts";
import { about, look, moment, node, select, selectDurable } from "../model.ts";
import { ownActors } from "../own_actors.ts";
import { isNode } from "../problems/problem_state.ts";
import { searchRecent } from "../recent/recent_state.ts";
import { askForDurable } from "../requests.ts";
import { type Command, commands, keyText } from "../shell/commands.ts";
import { part } from "../shell/places.ts";
import { otherNodes, selectRemote } from "../tree/remote_actors.tsx";
import { seekerOf } from "../words/sought.ts";
import { stateOf } from "../words/state_text.ts";
import { isTroubled } from "../words/tone.ts";
import { type Moment, pathIn } from "../world.ts";

/** Items shown in each group. */
const groupMax = 20;

export interface PaletteItem {
  readonly key: string;
  readonly text: string;
  readonly hint?: string;
  readonly shortcut?: string;
  /** The actor that it selects. */
  readonly row?: ActorRow;
  readonly run: () => void;
}

export interface PaletteGroup {
  readonly title: string;
  readonly items: readonly PaletteItem[];
  /** Number of matches that didn't fit. */
  readonly more: number;
}

/** Things that can be found. Their texts are written once, because there can be 10,000. */
export interface PaletteSection {
  readonly title: string;
  readonly entries: readonly {
    /** What the query is compared with. */
    readonly text: string;
    readonly itemOf: () => PaletteItem;
  }[];
}

/** Everything that can be found now, except actors by key. */
export function sectionsNow(): readonly PaletteSection[] {
  // Actors can stop while the palette is open.
  const opened = moment.peek();
  const own = new Set(ownActors(opened));
  const others = [...opened.actors.keys()].filter((id) => !own.has(id));
  const actors = (ids: Iterable<string>) =>
    Array.from(ids, (id) => ({
      text: actorText(opened, id),
      itemOf: () => actorItem(opened, id),
    }));
  const named = (items: readonly PaletteItem[]) =>
    items.map((item) => ({ text: item.text, itemOf: () => item }));
  return [
    {
      title: "Your actors",
      entries: [...actors(own), ...named(remoteItems())],
    },
    { title: "Commands", entries: named(commands().map(commandItem)) },
    {
      title: "By key",
      entries: named(keyedTypes.peek().map(typeItem)),
    },
    {
      title: "Durable",
      entries: named((durableTypes.peek() ?? []).map(typeItem)),
    },
    {
      title: "Nodes",
      entries: named((about.peek()?.nodes ?? []).map(nodeItem)),
    },
    { title: "Infrastructure", entries: actors(others) },
  ];
}

/** What contains all words of the query. */
export function find(
  sections: readonly PaletteSection[],
  query: string,
): readonly PaletteGroup[] {
  const matches = seekerOf(query);
  return sections.map(({ title, entries }) => {
    const found = entries.filter(({ text }) => matches(text));
    const items = found.slice(0, groupMax).map(({ itemOf }) => itemOf());
    return { title, items, more: found.length - items.length };
  }).filter(({ items }) => items.length > 0);
}

/** Offers to search the recent events for the query. */
export function findInRecent(query: string): readonly PaletteGroup[] {
  if (query === "" || !isNode.peek()) return [];
  const text = "Search recent events for this text";
  const item = { key: text, text, run: () => searchRecent(query) };
  return [{ title: "All nodes", items: [item], more: 0 }];
}

/** Actors whose keys begin with the query, such as `42`, `order/42` or `order 42`. */
export async function findByKey(
  query: string,
): Promise<readonly PaletteGroup[]> {
  const [, type, rest = ""] = /^([^\s/]+)[/ ](.*)$/.exec(query) ?? [];
  const keyed = keyedTypes.peek(), durable = durableTypes.peek() ?? [];
  const isIn = [...keyed, ...durable].some(({ name }) => name === type);
  const keyPrefix = isIn ? rest : query;
  if (keyPrefix === "") return [];
  const group = async (
    title: string,
    types: readonly DurableType[],
    itemsOf: typeof keysOf,
  ): Promise<PaletteGroup> => {
    const found = await Promise.all(
      types.filter(({ name }) => !isIn || name === type)
        .map((one) => itemsOf(one, keyPrefix)),
    );
    // Otherwise keys that only begin with the query could push out the one that is meant.
    const isMeant = ({ text }: PaletteItem): number =>
      Number(text.slice(text.indexOf("/") + 1) === keyPrefix);
    const items = found.flat().sort((a, b) => isMeant(b) - isMeant(a));
    return { title, items: items.slice(0, groupMax), more: 0 };
  };
  const groups = await Promise.all([
    group("Keys", keyed, keysOf),
    group("Durable actors", durable, durableOf),
  ]);
  return groups.filter(({ items }) => items.length > 0);
}

/** Those that run, have crashed, or are only in the store. */
async function keysOf(
  { name: type, isSaved }: DurableType,
  keyPrefix: string,
): Promise<readonly PaletteItem[]> {
  const [hosts, saves] = await Promise.all([
    search<KeyHost>("keys", type, keyPrefix),
    isSaved ? search<DurableActor>("list", type, keyPrefix) : [],
  ]);
  // For a key that doesn't run, the latest thing that happened to it wins.
  const past = [
    ...hosts.flatMap(({ crashes = [] }) => crashes)
      .map(({ key, atMs }) => ({
        id: `${type}/${key}`,
        atMs,
        hint: "crashed",
      })),
    ...saves.map(({ id, changedAtMs }) => ({
      id,
      atMs: changedAtMs,
      hint: "saved",
    })),
  ].sort((a, b) => b.atMs - a.atMs);
  const running = hosts.flatMap(({ keys }) => keys)
    .map(({ key, row }) => ({ id: `${type}/${key}`, hint: stateOf(row) }));
  return Array.from(
    Map.groupBy([...running, ...past], ({ id }) => id),
    ([id, [first]]) => ({ ...durableItem(id), hint: first!.hint }),
  );
}

async function durableOf(
  { name: type }: DurableType,
  keyPrefix: string,
): Promise<readonly PaletteItem[]> {
  return (await search<DurableActor>("list", type, keyPrefix))
    .map(({ id, value, status }) => ({
      ...durableItem(id),
      hint: value || status,
    }));
}

async function search<Found>(
  what: "keys" | "list",
  type: string,
  keyPrefix: string,
): Promise<readonly Found[]> {
  const request = { what, type, keyPrefix };
  const found = await askForDurable<Found[] | null>(node.peek(), request);
  return "answer" in found ? found.answer ?? [] : [];
}

function actorText(opened: Moment, id: string): string {
  const row = opened.actors.get(id)!;
  const path = pathIn(opened, id);
  return [
    path,
    callers.peek().get(path) ?? "",
    stateOf(row),
    row.kind,
    ...row.tags ?? [],
    ...isTroubled(row) ? ["needs attention"] : [],
    ...row.crash ? ["crashed"] : [],
    ...row.restarts > 0 ? ["restarted"] : [],
  ].join("\n");
}

function actorItem(opened: Moment, id: string): PaletteItem {
  const row = opened.actors.get(id)!;
  return {
    key: id,
    text: pathIn(opened, id),
    hint: stateOf(row),
    row,
    run: () => {
      select(id);
      part.value = "chart";
    },
  };
}

function remoteItems(): readonly PaletteItem[] {
  return otherNodes.peek().flatMap(({ node, rows }) =>
    rows.map((row) => ({
      key: `${node} ${row.id}`,
      text: row.name,
      hint: `on ${node}`,
      row,
      run: () => selectRemote(node, row.name),
    }))
  );
}

function commandItem({ name, key, run }: Command): PaletteItem {
  return {
    key: name,
    text: name,
    ...(key !== undefined && { shortcut: keyText(key) }),
    run,
  };
}

function typeItem(type: DurableType): PaletteItem {
  return {
    ...durableItem(type.name),
    hint: type.problem ?? totalText(type),
  };
}

/** A durable actor, or a type of them. */
function durableItem(id: string): PaletteItem {
  return {
    key: `durable ${id}`,
    text: id,
    run: () => {
      selectDurable(id);
      part.value = "chart";
    },
  };
}

function nodeItem({ name }: { readonly name: string }): PaletteItem {
  return { key: name, text: name, run: () => look(name) };
}
