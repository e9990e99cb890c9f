/**
 * Finds logic of XState 6, which Rookery can't run. Some of it would fail with obscure errors, and async logic would never start.
 *
 * @module
 */
import { childLogicsOf, isWholeMachine } from "./machine_nodes.ts";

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
  const parts = isWholeMachine(logic) ? childLogicsOf(logic) : [];
  for (const [name, part] of parts) {
    const inner = placeIn(part, seen);
    if (inner !== undefined) return inner ? `${inner} of ${name}` : name;
  }
  checked.add(logic);
}
