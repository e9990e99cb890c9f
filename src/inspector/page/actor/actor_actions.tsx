/**
 * Buttons that restart an actor, crash it, or change its debug output, for viewers with the permission.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import type { ActorRow } from "../../watch/frame.ts";
import type { ActorAction } from "../../watch/source.ts";
import { about, act, link, moment, past, pathOf } from "../model.ts";
import { announce } from "../shell/announcements.ts";
import { Icon, type IconName } from "../shell/icons.tsx";
import { lineageOf } from "../world.ts";
import { Confirmation } from "./confirmation.tsx";

interface ActionTexts {
  readonly label: string;
  readonly icon: IconName;
  readonly question: string;
  readonly warning: string;
  /** Follows the actor's path, in the notification. */
  readonly done: string;
}

type Action = Exclude<ActorAction["action"], "send">;

const texts: Readonly<Record<Action, ActionTexts>> = {
  restart: {
    label: "Restart",
    icon: "restart",
    question: "Restart this actor?",
    warning:
      "Stops the actor and everything below it, and starts it again. Its state is lost. This doesn't count against its supervisor's restart budget.",
    done: "restarted",
  },
  crash: {
    label: "Crash",
    icon: "crash",
    question: "Crash this actor?",
    warning:
      "The actor fails as if it had thrown an error. Its supervisor restarts it, or fails too if its restart budget is used up.",
    done: "crashed",
  },
  debug: {
    label: "Debug output",
    icon: "debug",
    question: "Turn debug output on or off?",
    warning:
      "With debug output, this actor's topology reports each heartbeat that it sends or receives.",
    done: "changed its debug output",
  },
};

/** The buttons that apply to this actor now. */
export function ActorActions(
  { row }: { readonly row: ActorRow },
): JSX.Element | null {
  const asked = useSignal<Action | undefined>(undefined);
  const possible = actionsFor(row, pathOf(row.id));
  if (possible.length === 0) return null;
  return (
    <div class="actions">
      {possible.map((action) => (
        <button
          type="button"
          key={action}
          class={action === "crash" ? "danger" : ""}
          onClick={() => asked.value = action}
        >
          <Icon name={texts[action].icon} />
          {texts[action].label}
        </button>
      ))}
      {asked.value && (
        <ActionQuestion
          action={asked.value}
          row={row}
          close={() => asked.value = undefined}
        />
      )}
    </div>
  );
}

/** Asks whether to take an action, takes it, and announces the outcome. */
export function ActionQuestion(
  { action, row, close }: {
    readonly action: Action;
    readonly row: ActorRow;
    readonly close: () => void;
  },
): JSX.Element {
  const path = pathOf(row.id);
  const { question, warning, label, done } = texts[action];
  const perform = async () => {
    close();
    const outcome = await act({ action, id: row.id });
    if (outcome.ok) announce(`${path} ${done}.`);
    else announce(`${path}: ${outcome.reason}`, { isBad: true });
  };
  return (
    <Confirmation
      title={question}
      about={path}
      warning={warning}
      verb={label}
      confirm={perform}
      cancel={close}
    />
  );
}

/** Actions that the viewer may take. Recordings can't be changed, and only supervisors restart actors. */
export function actionsFor(row: ActorRow, path: string): Action[] {
  const may = about.value?.viewer.may;
  if (!may || past.value || link.value !== "live") return [];
  const parent = moment.value.actors.get(row.parent ?? "");
  // Without a supervisor or pool above it, a crash would end the program.
  const isJudged = lineageOf(moment.value, row.id).slice(0, -1).some((id) =>
    ["supervisor", "pool"].includes(moment.value.actors.get(id)!.kind)
  );
  return [
    ...may.restart && parent?.kind === "supervisor" ? ["restart" as const] : [],
    ...may.crash && isJudged ? ["crash" as const] : [],
    ...may.debug && path.startsWith("topologies/") ? ["debug" as const] : [],
  ];
}
