/**
 * Reads the settings from the numbered steps of a section in docs/reference/security.md.
 *
 * @module
 */
import assert from "node:assert/strict";

const page = Deno.readTextFileSync(
  new URL("../../docs/reference/security.md", import.meta.url),
);

/** `fill` gives the value of a placeholder such as `NEW` or `OLD_CA`. */
export function stepsOf(heading: string, fill = (name: string) => name) {
  const section = page.split("\n## ").find((text) => text.startsWith(heading))!;
  const steps = section.split(/^\d\. /m).slice(1).map((text) => {
    const [, lead, json] = /^([^]*?)`(\{.*\})`/.exec(text)!;
    const filled = json!.replace(
      /((?:OLD|NEW)\w*) ?/g,
      (_, name) => JSON.stringify(fill(name)).slice(1, -1),
    );
    return { lead: lead!, settings: JSON.parse(filled) };
  });
  assert(steps.length > 1);
  return steps;
}
