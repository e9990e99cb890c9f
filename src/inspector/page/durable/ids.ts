/**
 * What the page calls durable actors. The key of a child is generated, and says nothing to a reader.
 *
 * @module
 */

const childKey = /^rookery\.child\.(.{8})/;

/** The key in an id such as `order/42`; of a child, the first digits of its UUID. */
export function keyText(id: string): string {
  const key = id.slice(id.indexOf("/") + 1);
  return childKey.exec(key)?.[1] ?? key;
}

/** For example `order/42`, or `ship/9bb1c044` for a child. */
export function idText(id: string): string {
  return id.slice(0, id.indexOf("/") + 1) + keyText(id);
}

/** A sentence with the ids of children shortened. */
export function withShortIds(text: string): string {
  return text.replaceAll(
    /\/rookery\.child\.([0-9a-f]{8})[0-9a-f-]{28}/g,
    "/$1",
  );
}
