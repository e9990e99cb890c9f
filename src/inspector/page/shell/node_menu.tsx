/**
 * Shows the node whose actors are listed. Its menu has the other nodes, the colours of the page, and the logout.
 *
 * @module
 */
import { type Signal, signal } from "@preact/signals";
import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { clusterMap } from "../cluster/glances.ts";
import { search } from "../cluster/search.ts";
import { StateMark } from "../cluster/state_mark.tsx";
import { connect, hangUp } from "../connection.ts";
import { about, look, node } from "../model.ts";
import { logOut } from "../session.ts";
import { countText } from "../words/durations.ts";
import { announce } from "./announcements.ts";
import { Brand } from "./brand.tsx";
import { QuietButton } from "./buttons.tsx";
import { Icon } from "./icons.tsx";
import { chooseTheme, theme, themes } from "./theme.ts";

/** From this many nodes on, the menu has a search field. */
const searchMin = 8;

const isOpen: Signal<boolean> = signal(false);
const words: Signal<string> = signal("");

export function NodeMenu(): JSX.Element {
  const place = useRef<HTMLDivElement>(null);
  const button = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => {
    if (!isOpen.value) return;
    place.current?.querySelector<HTMLElement>(".menu input, .menu button")
      ?.focus();
    const close = ({ target }: Event) => {
      if (!place.current?.contains(target as Node)) isOpen.value = false;
    };
    addEventListener("pointerdown", close);
    return () => removeEventListener("pointerdown", close);
  }, [isOpen.value]);
  const { title = "Inspector", nodes = [] } = about.value ?? {};
  const shown = node.value ?? title;
  const onKeyDown = (event: KeyboardEvent) => {
    if (!isOpen.value) return;
    if (event.key === "Escape") {
      isOpen.value = false;
      button.current?.focus();
    } else if (event.key === "ArrowDown" || event.key === "ArrowUp") {
      event.preventDefault();
      moveFocus(place.current!, event.key === "ArrowDown" ? 1 : -1);
    }
  };
  return (
    <div class="node-menu" ref={place} onKeyDown={onKeyDown}>
      <button
        ref={button}
        type="button"
        class="node-button quiet"
        aria-expanded={isOpen.value}
        title={shown}
        onClick={() => isOpen.value = !isOpen.value}
      >
        <Brand />
        <span class="node-name clipped">{shortName(shown)}</span>
        {nodes.length > 1 && (
          <span class="hint">of {countText(nodes.length)} nodes</span>
        )}
        <Icon name="open" />
      </button>
      {isOpen.value && (
        <div class="menu floating">
          {nodes.length > 1 && (
            <Nodes
              shown={shown}
              onChoose={() => button.current?.focus()}
            />
          )}
          <Colours />
          {about.value?.login && (
            <QuietButton onClick={leave}>
              <Icon name="leave" />
              Log out {about.value.viewer.name}
            </QuietButton>
          )}
        </div>
      )}
    </div>
  );
}

/** The name without its host, unless that leaves several nodes with the same name. */
export function shortName(name: string): string {
  const [short = name] = name.split("@", 1);
  const same = about.value?.nodes.filter(({ name }) =>
    name.startsWith(`${short}@`)
  );
  return (same?.length ?? 0) > 1 ? name : short;
}

function Nodes(
  { shown, onChoose }: {
    readonly shown: string;
    readonly onChoose: () => void;
  },
): JSX.Element {
  const nodes = about.value?.nodes ?? [];
  const found = search(nodes, words.value, ({ name }) => name);
  const { nodes: known } = clusterMap.value;
  const choose = (name: string) => {
    isOpen.value = false;
    words.value = "";
    look(name);
    onChoose();
  };
  return (
    <div role="group" aria-label="Nodes">
      {nodes.length >= searchMin && (
        <input
          type="search"
          placeholder="Find a node"
          aria-label="Find a node"
          value={words.value}
          onInput={({ currentTarget }) => words.value = currentTarget.value}
        />
      )}
      {found.shown.map(({ name, isSelf }) => {
        const { state = "reachable", words = "" } =
          known.find((node) => node.name === name) ?? {};
        return (
          <button
            type="button"
            key={name}
            class={`quiet state-${state}`}
            aria-current={name === shown}
            onClick={() => choose(name)}
          >
            <StateMark state={state} />
            <span class="mono">{name}</span>
            <span class="hint">{isSelf ? "this server" : words}</span>
          </button>
        );
      })}
      {found.shown.length === 0 && <p class="hint">No node matches.</p>}
    </div>
  );
}

function Colours(): JSX.Element {
  return (
    <div class="segments" role="group" aria-label="Colours">
      {themes.map((name) => (
        <button
          type="button"
          key={name}
          aria-pressed={theme.value === name}
          onClick={() => chooseTheme(name)}
        >
          {name === "system" ? "Auto" : name === "light" ? "Light" : "Dark"}
        </button>
      ))}
    </div>
  );
}

async function leave(): Promise<void> {
  isOpen.value = false;
  const answer = await logOut();
  if (!(answer instanceof Response)) {
    announce(answer.reason, { isBad: true });
    return;
  }
  hangUp();
  connect();
}

function moveFocus(place: HTMLElement, by: 1 | -1): void {
  const stops = [...place.querySelectorAll<HTMLElement>(
    ".menu input, .menu button",
  )];
  const at = stops.indexOf(document.activeElement as HTMLElement);
  stops[(at + by + stops.length) % stops.length]?.focus();
}
