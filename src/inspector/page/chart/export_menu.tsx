/**
 * Exports a chart as SVG or Mermaid, to a file or the clipboard.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { link, node } from "../model.ts";
import { addressOf } from "../requests.ts";
import { server } from "../server.ts";
import { announce } from "../shell/announcements.ts";
import { QuietButton } from "../shell/buttons.tsx";
import { saveAs } from "../timeline/files.ts";
import {
  type Exported,
  type Look,
  lookNow,
  looks,
  svgFileOf,
} from "./export_svg.tsx";
import type { ChartOrigin } from "./use_chart.ts";

interface Entry {
  readonly label: string;
  /** Returns a sentence about the result. */
  readonly act: () => Promise<string>;
  /** Whether it needs the server. */
  readonly isServers?: boolean;
}

export function ExportMenu(
  { exported, chartKey, from = { node: node.value } }: {
    readonly exported: Exported;
    readonly chartKey: string;
    readonly from?: ChartOrigin | undefined;
  },
): JSX.Element {
  const isOpen = useSignal(false);
  const root = useRef<HTMLDivElement>(null);
  const entries = entriesOf(exported, chartKey, from);
  const items = () => [
    ...root.current!.querySelectorAll<HTMLElement>("[role=menuitem]"),
  ];

  useLayoutEffect(() => {
    if (!isOpen.value) return;
    items()[0]?.focus();
    const onPointerDown = ({ target }: Event) => {
      if (!root.current?.contains(target as Node)) isOpen.value = false;
    };
    document.addEventListener("pointerdown", onPointerDown);
    return () => document.removeEventListener("pointerdown", onPointerDown);
  }, [isOpen.value]);

  const close = () => {
    isOpen.value = false;
    root.current!.querySelector("button")!.focus();
  };

  const onKeyDown = (event: KeyboardEvent) => {
    if (!isOpen.value) return;
    const all = items();
    const at = all.indexOf(document.activeElement as HTMLElement);
    const to = {
      ArrowDown: at + 1,
      ArrowUp: at - 1,
      Home: 0,
      End: all.length - 1,
    }[event.key];
    if (to !== undefined) all[(to + all.length) % all.length]!.focus();
    else if (event.key === "Escape") close();
    else if (event.key === "Tab") isOpen.value = false;
    else return;
    if (event.key !== "Tab") event.preventDefault();
    event.stopPropagation();
  };

  return (
    <div class="chart-export" ref={root} onKeyDown={onKeyDown}>
      <QuietButton
        aria-haspopup="menu"
        aria-expanded={isOpen.value}
        onClick={() => isOpen.value = !isOpen.value}
      >
        Export
      </QuietButton>
      {isOpen.value && (
        <div
          class="chart-menu floating"
          role="menu"
          aria-label="Export the chart"
        >
          {entries.map((entry) => {
            const isOff = entry.isServers === true && link.value === "file";
            return (
              <QuietButton
                key={entry.label}
                role="menuitem"
                tabIndex={-1}
                aria-disabled={isOff}
                title={isOff ? "Not available for recordings" : undefined}
                onClick={() => {
                  if (isOff) return;
                  close();
                  tryTo(entry);
                }}
              >
                {entry.label}
              </QuietButton>
            );
          })}
        </div>
      )}
    </div>
  );
}

function entriesOf(
  exported: Exported,
  key: string,
  from: ChartOrigin,
): readonly Entry[] {
  const name = exported.tree.chart.key.replace(/[^\w.@-]+/g, "_");
  const svg = (look: Look) => () => Promise.resolve(svgFileOf(exported, look));
  const text = (format: string) => () => textOf(key, format, from);
  return [
    { label: "Copy SVG", act: copying(() => svg(lookNow())()) },
    ...looks.map((look) => ({
      label: `Download SVG, ${look}`,
      act: saving(`${name}-${look}.svg`, "image/svg+xml", svg(look)),
    })),
    { label: "Copy Mermaid", act: copying(text("mermaid")), isServers: true },
    {
      label: "Download Mermaid",
      act: saving(`${name}.mmd`, "text/plain", text("mermaid")),
      isServers: true,
    },
  ];
}

function copying(textOf: () => Promise<string>): Entry["act"] {
  return async () => {
    // Only pages from HTTPS or from this computer have it.
    if (!navigator.clipboard) {
      throw new Error(
        "this page has no access to the clipboard. Download it instead",
      );
    }
    await navigator.clipboard.writeText(await textOf());
    return "Copied.";
  };
}

function saving(
  name: string,
  type: string,
  textOf: () => Promise<string>,
): Entry["act"] {
  return async () => {
    saveAs(name, type, await textOf());
    return `Saved ${name}.`;
  };
}

async function textOf(
  key: string,
  format: string,
  from: ChartOrigin,
): Promise<string> {
  const path = `charts/${encodeURIComponent(key)}`;
  const answer = await server.fetch(
    addressOf(path, from.node, { format }),
  );
  if (!answer.ok) throw new Error(`the server answered ${answer.status}`);
  return await answer.text();
}

async function tryTo({ label, act }: Entry): Promise<void> {
  try {
    announce(await act());
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    announce(`${label}: ${why}.`, { isBad: true });
  }
}
