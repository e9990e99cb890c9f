/**
 * Writes XML for the SCXML export.
 *
 * @module
 */

export interface XmlElement {
  readonly name: string;
  readonly attributes: Readonly<Record<string, string | undefined>>;
  readonly children: readonly XmlElement[] | string;
}

export function element(
  name: string,
  attributes: XmlElement["attributes"] = {},
  children: XmlElement["children"] = [],
): XmlElement {
  return { name, attributes, children };
}

export function xmlLines(root: XmlElement): string[] {
  return ['<?xml version="1.0" encoding="UTF-8"?>', ...elementLines(root)];
}

function elementLines(
  { name, attributes, children }: XmlElement,
): string[] {
  const given = Object.entries(attributes).flatMap(([key, value]) =>
    value === undefined ? [] : [` ${key}="${escapeXml(value)}"`]
  );
  const start = `<${name}${given.join("")}`;
  if (typeof children === "string") {
    return [`${start}>${escapeXml(children)}</${name}>`];
  }
  if (children.length === 0) return [`${start}/>`];
  const inside = children.flatMap(elementLines).map((line) => `  ${line}`);
  return [`${start}>`, ...inside, `</${name}>`];
}

/** XML 1.0 forbids these characters, even escaped. */
// deno-lint-ignore no-control-regex
const forbidden = /[\0-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]/g;

function escapeXml(text: string): string {
  return text.toWellFormed().replace(forbidden, "\ufffd")
    .replace(/[&<>"'\t\n\r]/g, (char) => `&#${char.charCodeAt(0)};`);
}
