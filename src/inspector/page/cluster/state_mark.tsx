/**
 * Marks for the states of members and peers. Each has a shape of its own.
 *
 * @module
 */
import type { JSX } from "preact";

/** A mark within text. */
export function StateMark(
  { state }: { readonly state: string },
): JSX.Element {
  return (
    <svg class="state-mark" viewBox="-6 -6 12 12" aria-hidden="true">
      <StateShape state={state} />
    </svg>
  );
}

/** A mark within a drawing, about 10 by 10 around the origin. */
export function StateShape(
  { state }: { readonly state: string },
): JSX.Element {
  switch (state) {
    case "reachable":
    case "alive":
      return <circle class="shape" r={4.6} />;
    case "quarantine":
      return <path class="shape" d="M0 -5.4 5.4 4.4H-5.4z" />;
    case "unreachable":
      return (
        <path
          class="shape"
          d="M-5 -3.4-3.4 -5 0 -1.6 3.4 -5 5 -3.4 1.6 0 5 3.4 3.4 5 0 1.6-3.4 5-5 3.4-1.6 0z"
        />
      );
    case "dropped":
    case "stopped":
    case "silent":
      return <circle class="shape hollow" r={3.9} />;
    default:
      return <path class="shape" d="M0 -5.2 5.2 0 0 5.2-5.2 0z" />;
  }
}
