/**
 * The number of the cluster's problems, on the button that opens their list.
 *
 * @module
 */
import { computed, type ReadonlySignal } from "@preact/signals";
import type { JSX } from "preact";
import type { NodeProblems } from "../../watch/problems.ts";
import { disconnected } from "../cluster/glances.ts";
import { Icon, ToneMark } from "../shell/icons.tsx";
import { part } from "../shell/places.ts";
import { tables, useProblems } from "./problem_state.ts";

type UnknownNode = Pick<NodeProblems, "node" | "unknown">;

const problems = computed(() => tables.value.flatMap(({ rows }) => rows));

/** The nodes whose problems may be missing. */
export const unknownNodes: ReadonlySignal<readonly UnknownNode[]> = computed(
  () => [
    ...tables.value.filter(({ unknown }) => unknown),
    ...disconnected.value
      .filter((name) => tables.value.every(({ node }) => node !== name))
      .map((node) => ({ node, unknown: "It has disconnected" })),
  ],
);

export function ProblemsButton(): JSX.Element | null {
  useProblems();
  if (tables.value.length === 0) return null;
  const isOpen = part.value === "problems";
  const isQuiet = problems.value.length + unknownNodes.value.length === 0;
  return (
    <button
      type="button"
      class="quiet problems-button"
      title="Problems"
      aria-pressed={isOpen}
      onClick={() => part.value = isOpen ? "chart" : "problems"}
    >
      <Icon name={isQuiet ? "done" : "lost"} />
      <span class="problems-label clipped">
        {isQuiet ? "No known problems" : "Problems"}
      </span>
      <ProblemCount />
    </button>
  );
}

export function ProblemCount(): JSX.Element {
  const critical =
    problems.value.filter(({ severity }) => severity === "critical").length;
  const warnings = problems.value.length - critical;
  const unknown = unknownNodes.value.length;
  return (
    <span class="problem-count">
      {critical > 0 && (
        <span class="tally died" title="Critical">
          <ToneMark tone="crashed" />
          {critical}
          <span class="unseen">critical</span>
        </span>
      )}
      {warnings > 0 && (
        <span class="tally look" title="Warnings">
          <ToneMark tone="troubled" />
          {warnings}
          <span class="unseen">warnings</span>
        </span>
      )}
      {unknown > 0 && (
        <span class="tally" title="Nodes that haven't reported">
          ?{unknown}
          <span class="unseen">unknown</span>
        </span>
      )}
    </span>
  );
}
