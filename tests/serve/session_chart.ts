/**
 * Checks the transitions of sessions against their chart.
 *
 * @module
 */
import assert from "node:assert/strict";
import { sessionMachine } from "../../actors/serve/session.ts";
import { Session } from "../../src/serve/session.ts";

export const drawn: ReadonlySet<string> = new Set(
  Object.values(sessionMachine.root.states).flatMap((from) =>
    [...from.transitions.values()].flat().map(({ target }) =>
      `${from.key} → ${target![0]!.key}`
    )
  ),
);

/** Collects transitions until it is disposed, and then fails if the chart lacks one. */
export function watchSessions(): Disposable & { made: Set<string> } {
  const made = new Set<string>(), { enter } = Session.prototype;
  Session.prototype.enter = function (state) {
    made.add(`${this.state} → ${state}`);
    enter.call(this, state);
  };
  return {
    made,
    [Symbol.dispose](): void {
      Session.prototype.enter = enter;
      assert.deepEqual([...made].filter((each) => !drawn.has(each)), []);
    },
  };
}
