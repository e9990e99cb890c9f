/**
 * The buttons that let a durable actor continue, or delete it.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import type { DurableActor } from "../../watch/durable.ts";
import { Confirmation } from "../actor/confirmation.tsx";
import { about, link, node } from "../model.ts";
import { askForDurable } from "../requests.ts";
import { announce } from "../shell/announcements.ts";
import { Icon } from "../shell/icons.tsx";
import { Retry } from "./retry.tsx";

interface ChangeProps {
  readonly actor: DurableActor;
  /** Called after the actor has changed. */
  readonly onChange: (what: "retry" | "delete") => void;
}

export function Changes({ actor, onChange }: ChangeProps): JSX.Element | null {
  const isAsking = useSignal(false);
  if (!about.value?.viewer.may.restart || link.value !== "live") return null;
  const { id, status, waiting } = actor;
  if (waiting?.for === "store") return null;
  const canRetry = status === "parked" || waiting?.for === "retry" ||
    waiting?.crashes !== undefined ||
    waiting?.for === "nothing" && waiting.error !== undefined;
  // A retry that doesn't name a final failure would only replay it.
  const blamed = waiting?.step;
  const step = blamed?.isFinal && !blamed.canAccept ? blamed : undefined;
  const remove = async (): Promise<void> => {
    isAsking.value = false;
    const done = await askForDurable(node.peek(), { what: "delete", id });
    if ("answer" in done) {
      announce(`${id} is deleted.`);
      onChange("delete");
    } else announce(`${id}: ${done.reason}`, { isBad: true });
  };
  return (
    <>
      {canRetry && (
        <Retry id={id} step={step} onChange={() => onChange("retry")} />
      )}
      {about.value.viewer.may.delete !== false && (
        <button
          type="button"
          class="quiet durable-delete"
          title="Delete"
          aria-label={`Delete ${id}`}
          onClick={() => isAsking.value = true}
        >
          <Icon name="remove" />
        </button>
      )}
      {isAsking.value && (
        <Confirmation
          title="Delete this actor?"
          about={id}
          warning="Its state and its history are erased, its work stops, and its timers never fire. The next event creates a new actor."
          verb="Delete"
          confirm={remove}
          cancel={() => isAsking.value = false}
        />
      )}
    </>
  );
}
