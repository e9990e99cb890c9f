/**
 * The title of the browser's tab.
 *
 * @module
 */
import { effect } from "@preact/signals";
import { about, link, moment, node } from "../model.ts";
import { isSilent } from "../silence.ts";
import { isTroubled } from "../words/tone.ts";

/** Keeps the title up to date: the node, and how many actors need attention. */
export function keepTitle(): void {
  effect(() => {
    const name = node.value ?? about.value?.title;
    if (name === undefined) {
      document.title = "Inspector";
      return;
    }
    let troubled = 0;
    for (const row of moment.value.actors.values()) {
      if (isTroubled(row)) troubled++;
    }
    const mark = link.value === "lost"
      ? "(lost) "
      : isSilent.value
      ? "(silent) "
      : troubled > 0
      ? `(${troubled}▲) `
      : "";
    document.title = `${mark}${name} · Inspector`;
  });
}
