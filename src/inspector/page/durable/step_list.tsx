/**
 * The steps of a function of `fromSteps`: those that have ended, and those that run or pause.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { DurableActor, DurableStep } from "../../watch/durable.ts";
import { Confirmation } from "../actor/confirmation.tsx";
import { about, link, node } from "../model.ts";
import { askForDurable } from "../requests.ts";
import { announce } from "../shell/announcements.ts";
import { Icon, type IconName } from "../shell/icons.tsx";
import { nowSlow } from "../shell/ticks.ts";
import { playhead } from "../timeline/playhead.ts";
import { countOf, dateText } from "../words/durations.ts";
import { idText } from "./ids.ts";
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
            {step.canRetry && <Retry id={id} step={step} onChange={onChange} />}
            {step.canAccept && (
              <Retry id={id} step={step} onChange={onChange} accepts />
            )}
          </li>
        ))}
      </ol>
    </section>
  );
}

const repeating = {
  label: "Retry step",
  verb: "Repeat",
  title: (name: string): string => `Repeat "${name}"?`,
  done: (name: string): string => `repeats "${name}"`,
  warning:
    "The function has gone on after this step failed. The step runs again, and what later steps did, such as a refund, isn't undone.",
};

const accepting: typeof repeating = {
  label: "Accept new way",
  verb: "Accept",
  title: (name) => `Accept the new way after "${name}"?`,
  done: (name) => `takes the new way after "${name}"`,
  warning:
    "The function goes on with the stored copy of this error. Steps of its earlier way, such as a refund, are neither finished nor undone.",
};

/** A button that repeats a step or, with `accepts`, lets the function take its new way after that step's error. */
function Retry(
  { id, step: { name, isFinal, canAccept }, onChange, accepts }: {
    readonly id: string;
    readonly step: DurableStep;
    readonly onChange: () => void;
    readonly accepts?: boolean;
  },
): JSX.Element | null {
  const isAsking = useSignal(false);
  if (!about.value?.viewer.may.restart || link.value !== "live") return null;
  const { label, verb, title, warning, done: doneText } = accepts
    ? accepting
    : repeating;
  const retry = async (): Promise<void> => {
    isAsking.value = false;
    const done = await askForDurable<{ reason: string } | null>(node.peek(), {
      what: "retry",
      id,
      ...accepts ? { accept: name } : { step: name },
    });
    const refusal = "answer" in done ? done.answer : done;
    if (refusal) announce(`${idText(id)}: ${refusal.reason}`, { isBad: true });
    else announce(`${idText(id)} ${doneText(name)}.`);
    onChange();
  };
  return (
    <>
      <button
        type="button"
        aria-label={`${label} ${name}`}
        onClick={() => isFinal || canAccept ? isAsking.value = true : retry()}
      >
        <Icon name="restart" />
        {label}
      </button>
      {isAsking.value && (
        <Confirmation
          title={title(name)}
          about={id}
          warning={warning}
          verb={verb}
          confirm={retry}
          cancel={() => isAsking.value = false}
        />
      )}
    </>
  );
}
