/**
 * The logs of the selected durable actor. An open log shows a page of its entries, at first the newest. One that
 * work pipes text into shows that text.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import {
  type DurableEntry,
  type DurableLog,
  type DurableText,
  logPage,
} from "../../watch/durable.ts";
import { JsonTree } from "../actor/json_tree.tsx";
import { node, past, stored } from "../model.ts";
import { askForDurable } from "../requests.ts";
import { Link } from "../shell/buttons.tsx";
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

function Page(
  { id, log: { name, first, last, isPiped } }: LogProps,
): JSX.Element {
  /** Undefined follows the end of the log. */
  const before = useSignal<number | undefined>(undefined);
  const view = useSignal<"text" | "entries">("text");
  const page = useSignal<DurableEntry[] | DurableText | undefined>(undefined);
  const problem = useSignal<string | undefined>(undefined);
  const key = (): string => `${view.value} ${before.value}`;
  useUpdates(async () => {
    const asked = key();
    const found = await askForDurable<DurableEntry[] | DurableText>(
      node.peek(),
      {
        what: "log",
        id,
        name,
        before: before.peek(),
        asText: isPiped && view.peek() === "text" &&
          before.peek() === undefined,
      },
    );
    if (asked !== key()) return;
    problem.value = "answer" in found ? undefined : found.reason;
    if ("answer" in found) page.value = found.answer;
  }, key());
  const entries = page.value;
  if (problem.value || !entries) {
    return <p class="hint">{problem.value ?? "Loading…"}</p>;
  }
  if ("text" in entries) {
    return (
      <>
        <p class="durable-log-text">{entries.isCut && "… "}{entries.text}</p>
        <p class="durable-log-pages">
          <Link onClick={() => view.value = "entries"}>Show entries</Link>
        </p>
      </>
    );
  }
  const oldest = entries[0]?.n ?? first;
  const later = Math.max(first, before.value ?? Infinity) + logPage;
  return (
    <>
      <p class="durable-log-pages">
        {oldest > first && (
          <Link onClick={() => before.value = oldest}>Earlier</Link>
        )}
        {before.value !== undefined && (
          <Link onClick={() => before.value = later > last ? undefined : later}>
            Later
          </Link>
        )}
        {view.value === "entries" && (
          <Link
            onClick={() => {
              before.value = undefined;
              view.value = "text";
            }}
          >
            Show text
          </Link>
        )}
      </p>
      <JsonTree
        value={Object.fromEntries(
          entries.map(({ n, value }) => [n, value]),
        )}
      />
    </>
  );
}
