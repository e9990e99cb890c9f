// @ts-types="@types/react"
import type { CSSProperties } from "react";
import { isName } from "../notes.ts";

if (!isName(sessionStorage.name ?? "")) {
  sessionStorage.name = `Guest ${Math.ceil(Math.random() * 999)}`;
}

/** Each tab is a user of its own, so that you can try the board alone. */
export const me: string = sessionStorage.name;

/** Gives an element the colour of a user, which is the same in every page. */
export function tint(name: string): CSSProperties {
  const sum = [...name].reduce((sum, c) => sum * 31 % 997 + c.charCodeAt(0), 0);
  return {
    "--user": `oklch(0.5 0.17 ${150 + sum * 95 % 250})`,
  } as CSSProperties;
}
