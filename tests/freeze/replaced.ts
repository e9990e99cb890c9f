/** Replaces properties until the result is disposed. */
export function replaced(
  ...changes: readonly (readonly [owner: object, key: string, value: unknown])[]
): Disposable {
  const undos = changes.map(([owner, key, value]) => {
    const before = Object.getOwnPropertyDescriptor(owner, key);
    Reflect.set(owner, key, value);
    return () =>
      before
        ? Reflect.defineProperty(owner, key, before)
        : Reflect.deleteProperty(owner, key);
  });
  return { [Symbol.dispose]: () => undos.forEach((undo) => undo()) };
}
