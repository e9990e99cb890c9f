/**
 * The visitor writes a machine, and it runs in the cluster.
 *
 * @module
 */
import type { JSX } from "preact";
import { useState } from "preact/hooks";

const example = `import { setup } from "xstate";
export default setup({}).createMachine({
  initial: "awake",
  states: {
    awake: { on: { yawn: "asleep" } },
    asleep: {
      after: { 4000: "awake" },
      on: { ring: "awake" },
    },
  },
});`;

interface EditorProps {
  /** Types of the events that it handles in its state. */
  readonly events: readonly string[];
  /** Starts a cluster with a machine. Rejects if that fails. */
  readonly onRun: (source: string) => Promise<void>;
  readonly onSend: (event: string) => void;
  readonly onLeave: () => void;
}

export function Editor(
  { events, onRun, onSend, onLeave }: EditorProps,
): JSX.Element {
  const [source, setSource] = useState(example);
  const [problem, setProblem] = useState<string>();
  const [isBusy, setIsBusy] = useState(false);
  const run = async () => {
    if (isBusy) return;
    setIsBusy(true);
    setProblem(undefined);
    try {
      await onRun(source);
    } catch (error) {
      setProblem(error instanceof Error ? error.message : String(error));
    } finally {
      setIsBusy(false);
    }
  };
  return (
    <div class="tour-top">
      <div class="tour-text">
        <h1 class="tour-title" tabIndex={-1}>Run your own machine</h1>
        <p>
          Change the code and run it. It becomes an actor on south, in a new
          cluster. North sends the events.
        </p>
        <div class="tour-buttons">
          <button
            type="button"
            class="primary"
            aria-disabled={isBusy}
            onClick={run}
          >
            Run it
          </button>
          {events.map((event) => (
            <button
              key={event}
              type="button"
              onClick={() => onSend(event)}
            >
              Send <code>{event}</code>
            </button>
          ))}
          {problem && <p class="tour-result bad" role="alert">{problem}</p>}
        </div>
        <p class="tour-leave">
          <button type="button" class="link" onClick={onLeave}>
            Back to the orders
          </button>
        </p>
      </div>
      <textarea
        class="tour-code"
        aria-label="Machine in TypeScript"
        spellcheck={false}
        value={source}
        onInput={({ currentTarget }) => setSource(currentTarget.value)}
      />
    </div>
  );
}
