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
  const change = async (what: "retry" | "delete") => {
    isAsking.value = false;
    const done = await askForDurable(node.peek(), { what, id });
    if ("answer" in done) {
      announce(`${id} ${what === "retry" ? "continues" : "is deleted"}.`);
      onChange(what);
    } else announce(`${id}: ${done.reason}`, { isBad: true });
  };
  return (
    <>
      {canRetry && (
        <button
          type="button"
          aria-label={`Retry now: ${id}`}
          onClick={() => change("retry")}
        >
          <Icon name="restart" />
          Retry now
        </button>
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
          confirm={() => change("delete")}
          cancel={() => isAsking.value = false}
        />
      )}
    </>
  );
}
