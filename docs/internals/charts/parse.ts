/**
 * Parses the diagram of every machine with Mermaid: `deno task charts:parse`.
 *
 * Mermaid is too large for a dependency, so the tests use a small grammar instead
 * (docs/internals/decisions/0010-mermaid-apart.md).
 *
 * @module
 */

import { notes, readForSite } from "../../site/notes.ts";

// Variables keep these packages out of the project's module graph and lock file.
const sanitizerPackage = "npm:dompurify@3.5.3";
const mermaidPackage = "npm:mermaid@13.0.0";

const { default: sanitizer } = await import(sanitizerPackage);
// The sanitizer needs a DOM, but parsing doesn't need the sanitizer.
Object.assign(sanitizer, { addHook() {}, sanitize: (text: string) => text });
const { default: mermaid } = await import(mermaidPackage);
// Mermaid asks the browser whether the first word of a box's title is a colour.
Object.assign(globalThis, { window: { CSS: { supports: () => false } } });

for (const name of notes.keys()) {
  const text = readForSite(name);
  for (const [, diagram] of text.matchAll(/^```mermaid\n([^]*?)^```/gm)) {
    const { diagramType } = await mermaid.parse(diagram);
    console.log(`${name}: ${diagramType}`);
  }
}
