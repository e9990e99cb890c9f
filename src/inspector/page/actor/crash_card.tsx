/**
 * Why the selected actor crashed, at the moment before the crash.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import type { ChartNode } from "../../chart/chart.ts";
import type { CrashReport } from "../../watch/frame.ts";
import { FoldLink } from "../shell/buttons.tsx";
import { copy } from "../shell/clipboard.ts";
import { Icon } from "../shell/icons.tsx";
import { countOf } from "../words/durations.ts";
import { crashTestOf } from "./crash_test_text.ts";
import { eventName, transitionsOf } from "./event_item.tsx";
import { placeText, type StackLine, stackLine } from "../../watch/stack.ts";

interface CrashCardProps {
  readonly crash: CrashReport;
  readonly chart: ChartNode | undefined;
}

export function CrashCard({ crash, chart }: CrashCardProps): JSX.Element {
  const [error, ...causes] = crash.causes;
  const test = crash.isLate ? undefined : chart && crashTestOf(crash, chart.id);
  const text = test?.text;
  return (
    <section class="crash" aria-label="Crash">
      <div class="crash-head">
        <p class="crash-event">
          <Icon name="died" />
          {crash.event
            ? (
              <>
                Crashed while handling{" "}
                <span class="mono">
                  {eventName(crash.event.type, transitionsOf(chart))}
                </span>
              </>
            )
            : crash.isLate
            ? "Failed after it had ended"
            : "Crashed when it started"}
        </p>
        <h2>{error}</h2>
        {causes.map((cause, at) => <p key={at}>because {cause}</p>)}
        {text !== undefined && (
          <button
            type="button"
            class="main"
            onClick={() => copy(text, "the test")}
          >
            <Icon name="copy" />
            Copy as a test
          </button>
        )}
        {test?.notes.map((note) => (
          <p key={note} class="hint">{note.replaceAll("`", '"')}</p>
        ))}
      </div>
      <Stack crash={crash} />
    </section>
  );
}

function Stack({ crash }: { readonly crash: CrashReport }): JSX.Element | null {
  const { action, stack } = crash;
  const hasLibraries = useSignal(false);
  const lines = stack.map((line) => stackLine(line, crash.library));
  const own = lines.filter(({ isLibrary }) => !isLibrary);
  const thrown = own.find(({ name }) => name === action?.name) ?? own[0];
  const others = own.filter((line) => line !== thrown);
  const libraries = lines.length - own.length;
  if (lines.length === 0) return null;
  return (
    <div class="panel-part">
      {thrown && (
        <h3 class="crash-place">
          {thrown.name && (
            <>
              Thrown in <code>{thrown.name}</code>
            </>
          )}
          <code title={thrown.text}>{placeText(thrown)}</code>
        </h3>
      )}
      {action && <Source source={action.source} />}
      <Lines lines={hasLibraries.value ? lines : others} />
      {libraries > 0 && (
        <p class="hint">
          {countOf(libraries, "line")} of libraries{" "}
          <FoldLink isOpen={hasLibraries}>
            {hasLibraries.value ? "Hide" : "Show"}
          </FoldLink>
        </p>
      )}
    </div>
  );
}

function Lines(
  { lines }: { readonly lines: readonly StackLine[] },
): JSX.Element {
  return (
    <ul class="stack bare">
      {lines.map((line, at) => (
        <li key={at} title={line.text} class={line.isLibrary ? "hint" : ""}>
          <span class="clipped">{line.name ?? "anonymous"}</span>
          {line.file && <span>{placeText(line)}</span>}
        </li>
      ))}
    </ul>
  );
}

/** The code of an action. Its only `throw` is marked. */
function Source({ source }: { readonly source: string }): JSX.Element {
  const lines = source.split("\n");
  const throws = lines.filter((line) => /\bthrow\b/.test(line));
  const indents = lines.slice(1).filter((line) => line.trim() !== "")
    .map((line) => line.search(/\S/));
  const indent = indents.length === 0 ? 0 : Math.min(...indents);
  return (
    <pre class="source" tabIndex={0} aria-label="Source code">
      {lines.map((line, at) => (
        <span
          key={at}
          class={throws.length === 1 && line === throws[0] ? "thrown" : ""}
        >
          {(at === 0 ? line : line.slice(indent)) + "\n"}
        </span>
      ))}
    </pre>
  );
}
