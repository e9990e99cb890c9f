/**
 * What the page calls members of overlays and connections, in the cluster and in the tree.
 *
 * @module
 */
import { computed, type ReadonlySignal } from "@preact/signals";
import type { MemberFacts } from "../../watch/frame.ts";
import { moment } from "../model.ts";
import { others } from "./glances.ts";
import { isGenerated, labelOf } from "./member_label.ts";
import { callersIn } from "./places.ts";

const facts = computed(() => moment.value.facts);

const nodes = computed(() =>
  new Map(
    [...others.value].flatMap(([node, { facts }]) =>
      facts?.overlays.map(({ memberName = "" }) =>
        [memberName, node] as const
      ) ?? []
    ),
  )
);

export function memberLabel(member: MemberFacts): string {
  return labelOf(member, nodes.value);
}

/** Labels of the members with generated names, by the paths of their actors. */
export const memberLabels: ReadonlySignal<ReadonlyMap<string, string>> =
  computed(() =>
    new Map(
      facts.value?.overlays.flatMap(({ name, members }) =>
        members.filter((one) => isGenerated(one.name)).map((one) =>
          [
            `overlays/${name}/members/pool/${one.name}`,
            memberLabel(one),
          ] as const
        )
      ),
    )
  );

/** Names of the nodes behind incoming connections, by the paths of their actors, which are named by address. */
export const callers: ReadonlySignal<ReadonlyMap<string, string>> = computed(
  () => callersIn(moment.value.facts),
);
