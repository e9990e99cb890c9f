/**
 * The tour: a cluster with one statechart, a map, and a story that explains them.
 *
 * @module
 */
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { ActorView, ClusterView, Deed, Place } from "../view.ts";
import { activePaths, Chart } from "./chart.tsx";
import type { ClusterClient } from "./cluster_client.ts";
import { Editor } from "./editor.tsx";
import { firstRun } from "./first_run.ts";
import type { FirstView } from "./first_view.ts";
import type { TourWindow } from "./inspector.ts";
import { InspectorFrame } from "./inspector_frame.tsx";
import { ClusterMap } from "./map.tsx";
import { Opening } from "./opening.tsx";
import type { Picture } from "./picture.ts";
import { StepPanel } from "./step_panel.tsx";
import { story } from "./story.ts";

interface TourProps extends FirstView {
  /** Missing while the page is built. */
  readonly client?: ClusterClient;
  /** The only step to show. */
  readonly only?: number;
  readonly speed: number;
  readonly onSpeed: (speed: number) => void;
}

const speeds = [1, 3, 10] as const;

/** How long the button says what became of the link, in ms. */
const copiedMs = 2_000;

export function Tour(
  { view: first, pictures, client, only, speed: firstSpeed, onSpeed }:
    TourProps,
): JSX.Element {
  const [view, setView] = useState(first);
  const [speed, setSpeed] = useState(firstSpeed);
  const [isInspecting, setIsInspecting] = useState(false);
  useEffect(() => client?.listen(setView), []);
  const onDo = (what: Deed, to?: string) => client?.do(what, to);
  // The step of the story; undefined before it.
  const [step, setStep] = useState(only);
  const [isWriting, setIsWriting] = useState(false);
  const [own, setOwn] = useState<Picture>();
  const page = useRef<HTMLDivElement>(null);
  const isNew = useRef(true);
  // Moves the focus to the new text, for keyboards and screen readers.
  useEffect(() => {
    if (!isNew.current) {
      page.current!.querySelector<HTMLElement>(".tour-title")!
        .focus({ preventScroll: true });
    }
    isNew.current = false;
  }, [step, isWriting]);
  const shown = isWriting && own && view.own
    ? "own"
    : step === undefined
    ? "order"
    : story[step]!.chart;
  const actor = view[shown];
  const picture = shown === "own" ? own! : pictures[shown];
  const active = activePaths(actor?.state ?? "");
  const run = async (source: string) => {
    const { runOwnMachine } = await import("./own_machine.ts");
    setOwn(await runOwnMachine(client!, source, speed));
  };
  const leave = () => {
    if (client!.hasMachine) void client!.start({ ...firstRun, speed });
    setOwn(undefined);
    setIsWriting(false);
  };
  const onNode = (place: Place) => {
    const isDead = view.nodes.some((node) =>
      node.place === place && node.state === "dead"
    );
    onDo(isDead ? "start" : "kill", place);
  };
  return (
    <div class="tour" ref={page}>
      {isWriting
        ? (
          <Editor
            events={shown === "own"
              ? picture.states.filter(({ path }) => active.has(path))
                .flatMap(({ events }) => events)
              : []}
            onRun={run}
            onSend={(event) => onDo("send", event)}
            onLeave={leave}
          />
        )
        : step === undefined
        ? <Opening view={view} onDo={onDo} onStory={() => setStep(0)} />
        : (
          <StepPanel
            key={step}
            step={step}
            view={view}
            onDo={onDo}
            onStep={only === undefined ? setStep : undefined}
          />
        )}
      <section class="tour-stage" aria-label="A live cluster">
        <StageHead
          name={actor?.name ?? shown}
          actor={actor}
          speed={speed}
          onSpeed={(chosen) => {
            setSpeed(chosen);
            onSpeed(chosen);
          }}
          onWrite={isWriting || only !== undefined ? undefined : () => {
            setStep(undefined);
            setIsWriting(true);
          }}
          onInspect={() => {
            (globalThis as TourWindow).tourCluster = client!;
            setIsInspecting(true);
          }}
        />
        {actor && (
          <Chart
            key={shown}
            picture={picture}
            restarts={actor.restarts}
            name={actor.name}
            state={actor.state}
            isStopped={!actor.isRunning}
            speed={speed}
          />
        )}
        <div class="tour-below">
          <ClusterMap view={view} actor={actor} onNode={onNode} />
          <News view={view} />
        </div>
      </section>
      {isInspecting && (
        <InspectorFrame
          onClose={() => setIsInspecting(false)}
        />
      )}
    </div>
  );
}

function StageHead(
  { name, actor, speed, onSpeed, onWrite, onInspect }: {
    readonly name: string;
    readonly actor: ActorView | undefined;
    readonly speed: number;
    readonly onSpeed: (speed: number) => void;
    /** Missing where there is no editor. Links don't work there either. */
    readonly onWrite: (() => void) | undefined;
    readonly onInspect: () => void;
  },
): JSX.Element {
  const [copied, setCopied] = useState<string>();
  const share = async () => {
    try {
      await navigator.clipboard.writeText(location.href);
      setCopied("Copied");
    } catch {
      // Browsers allow it only with HTTPS or on localhost.
      setCopied("Copy the address");
    }
    setTimeout(() => setCopied(undefined), copiedMs);
  };
  return (
    <header class="tour-head">
      <h2>{name}</h2>
      <p class="tour-state">
        {actor?.isRunning === false
          ? <span class="bad">{actor.place} is dead</span>
          : (
            <>
              <code>{actor?.state}</code> on {actor?.place}
            </>
          )}
      </p>
      <div class="tour-tools">
        <div class="tour-speeds" role="group" aria-label="Speed">
          {speeds.map((one) => (
            <button
              key={one}
              type="button"
              aria-pressed={speed === one}
              onClick={() => onSpeed(one)}
            >
              {one}×
            </button>
          ))}
        </div>
        {onWrite && (
          <>
            <button type="button" onClick={share}>
              {copied ?? "Copy link"}
            </button>
            <button type="button" onClick={onWrite}>Edit</button>
          </>
        )}
        <button type="button" onClick={onInspect}>Inspector</button>
      </div>
    </header>
  );
}

function News({ view }: { readonly view: ClusterView }): JSX.Element {
  return (
    <ol class="tour-news" aria-label="What happened">
      {view.news.slice(-7).reverse().map(({ number, atMs, text, tone }) => (
        <li key={number} class={tone}>
          <time>{clockText(atMs)}</time>
          <span>{text}</span>
        </li>
      ))}
    </ol>
  );
}

/** Minutes and seconds, such as `1:05.3`. */
function clockText(ms: number): string {
  const seconds = (ms / 1_000) % 60;
  return `${Math.floor(ms / 60_000)}:${seconds.toFixed(1).padStart(4, "0")}`;
}
