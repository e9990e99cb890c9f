/**
 * The logs of the selected durable actor. An open log shows a page of its entries, at first the newest.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import {
  type DurableEntry,
  type DurableLog,
  logPage,
} from "../../watch/durable.ts";
import { JsonTree } from "../actor/json_tree.tsx";
import { node, past, stored } from "../model.ts";
import { askForDurable } from "../requests.ts";
import { countText } from "../words/durations.ts";
import { useUpdates } from "./updates.ts";

export function Logs(): JSX.Element | null {
  const actor = stored.value;
  // The store doesn't know which entries a log had at an earlier time.
  if (!actor?.logs.length || past.value) return null;
  const { id } = actor.row;
  return (
    <section class="panel-part" aria-label="Logs" key={id}>
      <h2>Logs</h2>
      {actor.logs.map((log) => <Log key={log.name} id={id} log={log} />)}
    </section>
  );
}

interface LogProps {
  readonly id: string;
  readonly log: DurableLog;
}

function Log({ id, log }: LogProps): JSX.Element {
  const isOpen = useSignal(false);
  const count = log.last - log.first + 1;
  return (
    <details
      class="durable-log"
      onToggle={({ currentTarget }) => isOpen.value = currentTarget.open}
    >
      <summary>
        <span class="mono">{log.name}</span>{" "}
        <span class="hint">
          {countText(count)} {count === 1 ? "entry" : "entries"}
          {log.isPiped && ", piped"}
        </span>
      </summary>
      {isOpen.value && <Page id={id} log={log} />}
    </details>
  );
}

function Page({ id, log: { name, first, last } }: LogProps): JSX.Element {
  /** Undefined follows the end of the log. */
  const before = useSignal<number | undefined>(undefined);
  const entries = useSignal<readonly DurableEntry[] | undefined>(undefined);
  const problem = useSignal<string | undefined>(undefined);
  useUpdates(async () => {
    const request = { what: "log", id, name, before: before.peek() } as const;
    const found = await askForDurable<DurableEntry[]>(node.peek(), request);
    if (request.before !== before.peek()) return;
    problem.value = "answer" in found ? undefined : found.reason;
    if ("answer" in found) entries.value = found.answer;
  }, before.value);
  if (problem.value || !entries.value) {
    return <p class="hint">{problem.value ?? "Loading…"}</p>;
  }
  const oldest = entries.value[0]?.n ?? first;
  const later = Math.max(first, before.value ?? Infinity) + logPage;
  return (
    <>
      <p class="durable-log-pages">
        {oldest > first && (
          <button
            type="button"
            class="link"
            onClick={() => before.value = oldest}
          >
            Earlier
          </button>
        )}
        {before.value !== undefined && (
          <button
            type="button"
            class="link"
            onClick={() => before.value = later > last ? undefined : later}
          >
            Later
          </button>
        )}
      </p>
      <JsonTree
        value={Object.fromEntries(
          entries.value.map(({ n, value }) => [n, value]),
        )}
      />
    </>
  );
}
