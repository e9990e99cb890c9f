import { defineOverlay } from "rookery";

export const office = defineOverlay<
  { type: "ready"; tray: number } | { type: "job"; file: string }
>("office");
