/**
 * Finds logic of XState 6, which Rookery can't run. Some of it would fail with obscure errors, and async logic would never start.
 *
 * @module
 */

interface Machine {
  readonly implementations?: {
    readonly actors: Readonly<Record<string, unknown>>;
  };
  readonly idMap?: ReadonlyMap<
    string,
    { readonly id: string; readonly config: { readonly invoke?: unknown } }
  >;
}

/** Machines that were checked, since a program may spawn one thousands of times. */
const checked = new WeakSet<object>();

/**
 * Checks logic and all that it invokes or has in `setup({ actors })`. `verb` and `name` say what was tried.
 *
 * @throws {TypeError} If a part of it is from XState 6.
 */
export function refuseXState6(
  logic: unknown,
  verb: string,
  name: string,
): void {
  const place = placeIn(logic, new Set());
  if (place === undefined) return;
  throw new TypeError(
    `Cannot ${verb} ${name}: ${
      place || "it"
    } is logic of XState 6, which Rookery doesn't support yet. Write it with XState 5`,
  );
}

/** Returns "" for the logic itself, and undefined if all is well. */
function placeIn(logic: unknown, seen: Set<object>): string | undefined {
  if (typeof logic !== "object" || logic === null) return undefined;
  if (checked.has(logic) || seen.has(logic)) return undefined;
  // In XState 5, `initialTransition` is a function of the module. In 6, all logic has it as a method.
  if ("initialTransition" in logic) return "";
  seen.add(logic);
  const { implementations, idMap } = logic as Machine;
  const parts = Object.entries(implementations?.actors ?? {})
    .map(([name, part]): [string, unknown] => [`the actor "${name}"`, part]);
  for (const { id, config } of idMap?.values() ?? []) {
    for (const invoke of [config.invoke ?? []].flat()) {
      parts.push([`the invoke of "${id}"`, (invoke as { src: unknown }).src]);
    }
  }
  for (const [name, part] of parts) {
    const inner = placeIn(part, seen);
    if (inner !== undefined) return inner ? `${inner} of ${name}` : name;
  }
  checked.add(logic);
}
