/** 128 random bits in the form of a UUID. Pages on plain HTTP have no `randomUUID`. */
export function newId(): string {
  return "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx".replaceAll(
    "x",
    () => (crypto.getRandomValues(new Uint8Array(1))[0]! % 16).toString(16),
  );
}
