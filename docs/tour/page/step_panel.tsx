/**
 * A step of the story.
 *
 * @module
 */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { ClusterView, Deed } from "../view.ts";
import { Code } from "./code.tsx";
import { type Act, story } from "./story.ts";

interface StepPanelProps {
  readonly step: number;
  readonly view: ClusterView;
  readonly onDo: (what: Deed, to?: string) => void;
  /** Missing where this is the only step. */
  readonly onStep: ((step: number | undefined) => void) | undefined;
}

/** A button without a result can be pressed again after this virtual time, in ms. */
const patienceMs = 20_000;

export function StepPanel(
  { step, view, onDo, onStep }: StepPanelProps,
): JSX.Element {
  const { title, text, code, acts } = story[step]!;
  const [done, setDone] = useState(0);
  const [before, setBefore] = useState<ClusterView>();
  const [result, setResult] = useState<string>();
  const act = acts[done];
  const isWaiting = before !== undefined &&
    view.atMs - before.atMs < patienceMs;
  useEffect(() => {
    const seen = before && act?.result(view, before);
    if (!seen) return;
    setResult(seen);
    setDone(done + 1);
    setBefore(undefined);
  }, [view]);
  const Title = onStep ? "h1" : "h3";
  const isLast = step === story.length - 1;
  const leave = () => {
    if (view.lossRate > 0) onDo("lose", "0");
    if (view.cutOff) onDo("heal");
  };
  const start = ({ what, to }: Act) => {
    if (isWaiting) return;
    setResult(undefined);
    setBefore(view);
    onDo(what, to);
  };
  const goOn = () => {
    leave();
    setDone(0);
    setResult(undefined);
    onStep?.(isLast ? undefined : step + 1);
  };
  return (
    <div class="tour-top">
      <div class="tour-text">
        {onStep && (
          <p class="tour-progress">
            Step {step + 1} of {story.length}
            <span aria-hidden="true">
              {story.map((_, at) => (
                <i
                  key={at}
                  class={at < step ? "past" : at === step ? "now" : ""}
                />
              ))}
            </span>
          </p>
        )}
        <Title class="tour-title" tabIndex={-1}>{title}</Title>
        <p>{text}</p>
        <div class="tour-buttons">
          {/* Always the same button, so that it keeps the focus. */}
          <button
            type="button"
            class="primary"
            aria-disabled={isWaiting}
            onClick={() => act ? start(act) : goOn()}
          >
            {act?.label ?? (!onStep ? "Again" : isLast ? "Finish" : "Next")}
          </button>
          <p class="tour-result" role="status">
            {before ? act?.waiting : result && (
              <>
                <svg viewBox="0 0 16 16" aria-hidden="true">
                  <path d="M3.5 8.5l3 3 6-7" />
                </svg>
                {result}
              </>
            )}
          </p>
        </div>
        {onStep && (
          <p class="tour-leave">
            {step > 0 && (
              <button
                type="button"
                class="link"
                onClick={() => onStep(step - 1)}
              >
                Back
              </button>
            )}
            <button
              type="button"
              class="link"
              onClick={() => {
                leave();
                onStep(undefined);
              }}
            >
              Leave the tour
            </button>
          </p>
        )}
      </div>
      {onStep && <Code text={code} />}
    </div>
  );
}
