/**
 * The current problems of the cluster. Recordings don't have them.
 *
 * @module
 */
import { computed, type ReadonlySignal, signal } from "@preact/signals";
import type { NodeProblems } from "../../watch/problems.ts";
import { useUpdates } from "../durable/updates.ts";
import { about, link, node } from "../model.ts";
import { askForProblems } from "../requests.ts";
import { openFirst } from "../shell/fragment.ts";
import { isSilent } from "../silence.ts";

/** In ms. */
const pauseMs = 3_000;

const latest = signal<readonly NodeProblems[]>([]);

/** One for each connected node; none if the program is no node. */
export const tables: ReadonlySignal<readonly NodeProblems[]> = computed(() =>
  link.value === "file"
    ? []
    : link.value === "lost"
    ? outdated("The inspector has lost its connection")
    // The server collects the problems, and itself reports which other nodes don't respond.
    : isSilent.value && node.value === undefined
    ? outdated("The inspector's node doesn't respond")
    : latest.value
);

/** Whether the page shows a node. Other programs and recordings have neither problems nor recent events. */
export const isNode: ReadonlySignal<boolean> = computed(() =>
  tables.value.length > 0
);

/** Keeps them up to date. Only the first answer can open their list, so that the page doesn't jump while somebody reads it. */
export function useProblems(): void {
  useUpdates(
    async () => {
      const answer = await askForProblems();
      const isFirst = latest.peek().length === 0;
      latest.value = Array.isArray(answer) ? answer : outdated(answer.reason);
      if (isFirst && latest.peek().some(hasCritical)) openFirst("problems");
    },
    about.value?.nodes.length,
    pauseMs,
  );
}

function hasCritical({ rows }: NodeProblems): boolean {
  return rows.some(({ severity }) => severity === "critical");
}

/** The last rows stay, since they may say why the node is gone. */
function outdated(unknown: string): readonly NodeProblems[] {
  return latest.value.map((table) => ({ ...table, unknown }));
}
