/**
 * The types of actors by key in the cluster of the shown node, with and without a store.
 *
 * @module
 */
import { computed, type ReadonlySignal, signal } from "@preact/signals";
import type { DurableType } from "../../watch/durable.ts";
import { link, moment, node } from "../model.ts";
import { ownSupervisor } from "../own_actors.ts";
import { askForDurable } from "../requests.ts";
import { stuckIn } from "./piles.ts";
import { countOf } from "../words/durations.ts";

const latest = signal<
  { readonly node: string | undefined; readonly types: readonly DurableType[] }
>();

const hostedTypes = computed(() => {
  if (link.value === "file") return [];
  return latest.value?.node === node.value ? latest.value?.types : undefined;
});

/** The durable types; undefined until they are loaded. */
export const durableTypes: ReadonlySignal<readonly DurableType[] | undefined> =
  computed(() =>
    hostedTypes.value?.filter(({ keyCount }) => keyCount === undefined)
  );

/** Those without a store. */
export const keyedTypes: ReadonlySignal<readonly DurableType[]> = computed(() =>
  hostedTypes.value?.filter(({ keyCount }) => keyCount !== undefined) ?? []
);

/** The type of a key without a store, from its id or the type's name; undefined for a durable one. */
export function keyedTypeOf(id: string): DurableType | undefined {
  return keyedTypes.value.find(({ name }) => name === id.split("/")[0]);
}

/** Ids of the actors that receive messages for a type. The page shows the type instead. */
export const typeActors: ReadonlySignal<ReadonlySet<string>> = computed(() => {
  const hosted = hostedTypes.value?.filter(({ isRemote }) => !isRemote);
  const names = new Set(hosted?.map(({ name }) => name));
  const { actors, children } = moment.value;
  const own = children.get(ownSupervisor(moment.value)) ?? [];
  return new Set(own.filter((id) => names.has(actors.get(id)!.name)));
});

export async function loadTypes(): Promise<void> {
  const asked = node.peek();
  const found = await askForDurable<DurableType[]>(asked, {
    what: "types",
    withKeyed: true,
    inCluster: true,
  });
  if ("answer" in found) latest.value = { node: asked, types: found.answer };
}

/** The number of actors, and of those that are failing, parked or held up. */
export function totalsOf(
  { counts, keyCount = 0 }: DurableType,
): { readonly all: number; readonly stuck: number } {
  return {
    all: counts.reduce((sum, { count }) => sum + count, keyCount),
    stuck: counts.reduce((sum, group) => sum + stuckIn(group), 0),
  };
}

/** `12 actors`, or `at least 12 actors` if a host hasn't answered. */
export function totalText(type: DurableType): string {
  const text = countOf(totalsOf(type).all, "actor");
  return type.unanswered ? `at least ${text}` : text;
}
