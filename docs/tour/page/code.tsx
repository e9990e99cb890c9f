/**
 * A few lines of TypeScript, with colours.
 *
 * @module
 */
import type { JSX } from "preact";

const parts =
  /(?<comment>\/\/.*)|(?<text>"[^"]*")|(?<word>\b(?:const|await|async|import|from|try|catch|as|return|new)\b)|(?<number>\b\d[\d_.]*\b)/g;

export function Code({ text }: { readonly text: string }): JSX.Element {
  return <pre class="tour-code"><code>{coloured(text)}</code></pre>;
}

function coloured(text: string): (string | JSX.Element)[] {
  const pieces: (string | JSX.Element)[] = [];
  let end = 0;
  for (const match of text.matchAll(parts)) {
    const kind = Object.entries(match.groups!)
      .find(([, found]) => found !== undefined)![0];
    pieces.push(text.slice(end, match.index));
    pieces.push(<span class={`code-${kind}`}>{match[0]}</span>);
    end = match.index + match[0].length;
  }
  return [...pieces, text.slice(end)];
}
