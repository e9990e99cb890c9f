/**
 * What the page calls members of overlays, in the cluster and in the tree.
 *
 * @module
 */
import { computed, type ReadonlySignal } from "@preact/signals";
import type { MemberFacts } from "../../watch/frame.ts";
import { moment } from "../model.ts";
import { others } from "./glances.ts";
import { isGenerated, labelOf } from "./member_label.ts";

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
