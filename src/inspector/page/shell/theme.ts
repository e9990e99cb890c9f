/**
 * Light or dark colours: those of the system, or the ones that the viewer chose.
 *
 * @module
 */
import { computed, effect, type Signal, signal } from "@preact/signals";
import { keep, kept } from "./kept.ts";
import { matching } from "./narrow.ts";

export const themes = ["system", "light", "dark"] as const;
export type Theme = typeof themes[number];

export const theme: Signal<Theme> = signal(
  themes.find((theme) => theme === kept("theme")) ?? "system",
);

const isSystemDark = matching("(prefers-color-scheme: dark)");
const colours = computed(() =>
  theme.value !== "system" ? theme.value : isSystemDark.value ? "dark" : "light"
);

/** Keeps the page in these colours. */
export function applyTheme(): void {
  effect(() => {
    document.documentElement.dataset.theme = colours.value;
  });
}

export function chooseTheme(chosen: Theme): void {
  theme.value = chosen;
  keep("theme", chosen);
}
