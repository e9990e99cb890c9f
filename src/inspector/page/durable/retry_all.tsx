/**
 * Retries all stuck actors of a list, and shows the progress.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { type DurableActor, durablePage } from "../../watch/durable.ts";
import { Confirmation } from "../actor/confirmation.tsx";
import { about, link, node } from "../model.ts";
import { askForDurable } from "../requests.ts";
import { Icon } from "../shell/icons.tsx";
import { countOf, countText } from "../words/durations.ts";

/** Requests at once. Browsers have six connections to a server, and the page needs some too. */
const atOnce = 4;

interface Scope {
  readonly type: string;
  readonly values?: readonly string[] | undefined;
}

interface Progress {
  readonly total: number;
  readonly retried: number;
  readonly refused: number;
  /** The latest one. */
  readonly problem?: string;
}

export function RetryAll(
  { scope, count, onEnd }: {
    readonly scope: Scope;
    readonly count: number;
    readonly onEnd: () => void;
  },
): JSX.Element | null {
  const phase = useSignal<"idle" | "asking" | "running">("idle");
  const progress = useSignal<Progress | undefined>(undefined);
  const isStopped = useRef(false);
  const stop = (): void => void (isStopped.current = true);
  useEffect(() => stop, []);
  if (!about.value?.viewer.may.restart || link.value !== "live") return null;
  const run = async (): Promise<void> => {
    phase.value = "running";
    isStopped.current = false;
    for await (const next of retries(scope, count)) {
      progress.value = next;
      if (isStopped.current) break;
    }
    phase.value = "idle";
    onEnd();
  };
  const shown = progress.value;
  return (
    <div class="actions durable-retries">
      <span role="status" aria-busy={phase.value === "running"}>
        {shown && progressText(shown)}
      </span>
      {phase.value === "running"
        ? (
          <>
            <progress
              aria-label="Retries"
              max={shown?.total}
              value={shown && shown.retried + shown.refused}
            />
            <button type="button" onClick={stop}>Stop</button>
          </>
        )
        : count > 1 && (
          <button
            type="button"
            onClick={() => phase.value = "asking"}
          >
            <Icon name="restart" />
            Retry {countText(count)} now
          </button>
        )}
      {phase.value === "asking" && (
        <Confirmation
          title={`Retry ${countOf(count, "actor")}?`}
          about={scope.type}
          warning="What has failed runs again at once, except for steps after whose failure a function has gone on. Keep this list open until all are retried."
          verb="Retry"
          confirm={run}
          cancel={() => phase.value = "idle"}
        />
      )}
    </div>
  );
}

function progressText({ total, retried, refused, problem }: Progress): string {
  const done = `Retried ${countText(retried)} of ${
    countText(Math.max(total, retried + refused))
  }`;
  return `${done}${refused > 0 ? `, ${countText(refused)} refused` : ""}${
    problem ? `. ${problem}` : ""
  }`;
}

/** Goes by key, so that an actor that fails again is retried only once. */
async function* retries(
  scope: Scope,
  total: number,
): AsyncGenerator<Progress, void> {
  const asked = node.peek();
  let progress: Progress = { total, retried: 0, refused: 0 },
    after: string | undefined;
  yield progress;
  do {
    const page = await askForDurable<DurableActor[]>(asked, {
      what: "list",
      ...scope,
      status: "parked",
      orFailing: true,
      after,
    });
    if (!("answer" in page)) return yield { ...progress, problem: page.reason };
    after = page.answer[durablePage - 1]?.id;
    while (page.answer.length > 0) {
      await Promise.all(
        page.answer.splice(0, atOnce).map(async ({ id }) => {
          const done = await askForDurable(asked, { what: "retry", id });
          progress = "answer" in done
            ? { ...progress, retried: progress.retried + 1 }
            : {
              ...progress,
              refused: progress.refused + 1,
              problem: `${id}: ${done.reason}`,
            };
        }),
      );
      yield progress;
    }
  } while (after !== undefined);
}
