/**
 * The button that retries a durable actor or one of its steps.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import type { DurableStep } from "../../watch/durable.ts";
import { Confirmation } from "../actor/confirmation.tsx";
import { about, link, node } from "../model.ts";
import { askForDurable } from "../requests.ts";
import { announce } from "../shell/announcements.ts";
import { Icon } from "../shell/icons.tsx";
import { idText } from "./ids.ts";

/** By the option of `retry()` that names the step. */
const ways = {
  step: {
    label: "Retry step",
    verb: "Repeat",
    title: (name: string): string => `Repeat "${name}"?`,
    done: (name: string): string => `repeats "${name}"`,
    warning:
      "The function has gone on after this step failed. The step runs again, and what later steps did, such as a refund, isn't undone.",
  },
  accept: {
    label: "Accept new way",
    verb: "Accept",
    title: (name: string): string => `Accept the new way after "${name}"?`,
    done: (name: string): string => `takes the new way after "${name}"`,
    warning:
      "The function goes on with the stored copy of this error. Steps of its earlier way, such as a refund, are neither finished nor undone.",
  },
} as const;

interface RetryProps {
  readonly id: string;
  /** Without it, the retry names no step. */
  readonly step: DurableStep | undefined;
  /** Without it, the button is that of the whole actor. */
  readonly way?: keyof typeof ways;
  readonly onChange: () => void;
}

export function Retry(
  { id, step, way, onChange }: RetryProps,
): JSX.Element | null {
  const isAsking = useSignal(false), isSent = useSignal(false);
  if (!about.value?.viewer.may.restart || link.value !== "live") return null;
  const option = way ?? "step";
  const { label, verb, title, warning, done: doneText } = ways[option];
  const retry = async (): Promise<void> => {
    isAsking.value = false;
    isSent.value = true;
    const done = await askForDurable<{ reason: string } | null>(node.peek(), {
      what: "retry",
      id,
      ...step && { [option]: step.name },
    });
    isSent.value = false;
    const refusal = "answer" in done ? done.answer : done;
    if (refusal) announce(`${idText(id)}: ${refusal.reason}`, { isBad: true });
    else {
      announce(`${idText(id)} ${step ? doneText(step.name) : "is retried"}.`);
    }
    onChange();
  };
  const onClick = ({ detail: clicks }: MouseEvent): void => {
    // The answer can arrive between the clicks of a double click.
    if (clicks > 1 || isSent.value) return;
    if (step?.isFinal || step?.canAccept) isAsking.value = true;
    else retry();
  };
  return (
    <>
      <button
        type="button"
        aria-label={way ? `${label} ${step?.name}` : `Retry now: ${id}`}
        onClick={onClick}
      >
        <Icon name="restart" />
        {way ? label : "Retry now"}
      </button>
      {isAsking.value && step && (
        <Confirmation
          title={title(step.name)}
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
