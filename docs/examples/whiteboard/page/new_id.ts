/** A random UUID. Pages on plain HTTP have no `randomUUID`. */
export function newId(): string {
  return "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx".replaceAll(
    "x",
    () => (crypto.getRandomValues(new Uint8Array(1))[0]! % 16).toString(16),
  );
}
