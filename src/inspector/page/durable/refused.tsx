/**
 * The refused events of a type or an actor, by error, with the command that delivers them again.
 *
 * @module
 */
import type { JSX } from "preact";
import type { DurableRefusals } from "../../watch/durable.ts";
import { selectDurable } from "../model.ts";
import { nowSlow } from "../shell/ticks.ts";
import { agoText, countOf } from "../words/durations.ts";
import { idText } from "./ids.ts";
import { useAnswer } from "./updates.ts";

export function Refused(
  scope: { readonly type: string; readonly actor?: string },
): JSX.Element | null {
  const refusals = useAnswer<DurableRefusals>({ what: "refused", ...scope });
  if (!refusals?.count) return null;
  const { count, isComplete, groups } = refusals;
  const shown = groups.flatMap(({ events }) => events).length;
  return (
    <details class="durable-waiting stuck durable-refused">
      <summary>
        {!isComplete && "At least "}
        {countOf(count, "refused event")}
      </summary>
      <p>
        {shown < count && `Showing ${shown}. `}
        Deploy the fix, then run the command with your file or URL as STORE.
      </p>
      {groups.map(({ error, command, events }) => (
        <div key={error}>
          <h3>{error}</h3>
          <code class="mono">{command}</code>
          {events.map(({ id, atMs, event }, at) => (
            <p key={at}>
              <button
                type="button"
                class="link mono"
                onClick={() => selectDurable(id)}
              >
                {idText(id)}
              </button>, {agoText(nowSlow.value - atMs)}:{" "}
              <span class="mono">{JSON.stringify(event)}</span>
            </p>
          ))}
        </div>
      ))}
    </details>
  );
}
