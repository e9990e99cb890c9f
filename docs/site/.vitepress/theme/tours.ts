/**
 * Starts the clusters of a page. Their code is loaded only for pages that have one.
 *
 * @module
 */

/** `docs/tour/page/embed.tsx`, which is built apart from this. */
interface Embed {
  embed(place: HTMLElement): () => void;
}

/** In a variable, so that the bundler leaves it alone. */
const address = "/tour/embed.js";

let running: (() => void)[] = [];

export async function startTours(): Promise<void> {
  for (const end of running) end();
  running = [];
  const places = [...document.querySelectorAll<HTMLElement>("[data-tour]")];
  if (places.length === 0) return;
  const { embed }: Embed = await import(/* @vite-ignore */ address);
  running = places.map(embed);
}
