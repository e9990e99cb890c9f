/**
 * The steps of a function of `fromSteps`: those that have ended, and those that run or pause.
 *
 * @module
 */
import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { DurableActor, DurableStep } from "../../watch/durable.ts";
import { Icon, type IconName } from "../shell/icons.tsx";
import { nowSlow } from "../shell/ticks.ts";
import { playhead } from "../timeline/playhead.ts";
import { countOf, dateText } from "../words/durations.ts";
import { Retry } from "./retry.tsx";
import { stepText } from "./step_text.ts";

const icons: Readonly<Record<DurableStep["status"], IconName>> = {
  done: "done",
  running: "play",
  pausing: "timer",
  failed: "died",
};

interface StepListProps {
  readonly actor: DurableActor;
  /** Called after a step was retried. */
  readonly onChange: () => void;
}

export function StepList({ actor, onChange }: StepListProps): JSX.Element {
  const { id, status, waiting } = actor;
  const { steps = [], stepsOmitted = 0, stepsError, step: named } = waiting ??
    {};
  const list = useRef<HTMLElement>(null);
  // Only at first, so that the list doesn't move while somebody reads it.
  useLayoutEffect(() => {
    list.current!.querySelector("[aria-current]")?.scrollIntoView({
      block: "nearest",
    });
  }, [named === undefined]);
  const hasWorks = new Set(steps.map(({ work }) => work)).size > 1;
  return (
    <section class="steps" aria-label="Steps" tabIndex={0} ref={list}>
      <h2>
        {playhead.value === undefined ? "Steps" : "Steps, as they are now"}
      </h2>
      {stepsOmitted > 0 && (
        <p class="hint">Without {countOf(stepsOmitted, "other step")}.</p>
      )}
      {steps.length === 0 && (
        <p class="hint">
          {stepsError !== undefined
            ? `They could not be read: ${stepsError}`
            : status === "done"
            ? "The function has finished, and its steps are no longer stored."
            : "No step is stored yet."}
        </p>
      )}
      <ol class="bare">
        {steps.map((step) => (
          <li
            key={`${step.work}\n${step.name}`}
            class={`step step-${step.status}`}
            aria-current={step.name === named?.name && step.work === named.work
              ? "step"
              : undefined}
          >
            <Icon name={icons[step.status]} />
            <span class="step-name mono">
              {hasWorks && <span class="hint">{`${step.work} `}</span>}
              {step.name}
            </span>
            <span
              class="step-status"
              title={step.atMs === undefined ? undefined : dateText(step.atMs)}
            >
              {stepText(step, nowSlow.value)}
            </span>
            {step.error !== undefined && (
              <span class="step-error">{step.error}</span>
            )}
            {step.canRetry && (
              <Retry id={id} step={step} onChange={onChange} way="step" />
            )}
            {step.canAccept && (
              <Retry id={id} step={step} onChange={onChange} way="accept" />
            )}
          </li>
        ))}
      </ol>
    </section>
  );
}
