/**
 * The refused events of a type or an actor, by error, with the command that delivers them again.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import type { DurableRefusals } from "../../watch/durable.ts";
import { node, selectDurable } from "../model.ts";
import { askForDurable } from "../requests.ts";
import { nowSlow } from "../shell/ticks.ts";
import { agoText, countOf } from "../words/durations.ts";
import { idText } from "./ids.ts";
import { useUpdates } from "./updates.ts";

export function Refused(
  scope: { readonly type: string; readonly actor?: string },
): JSX.Element | null {
  const refusals = useSignal<DurableRefusals | null>(null);
  useUpdates(async () => {
    const found = await askForDurable<DurableRefusals | null>(node.peek(), {
      what: "refused",
      ...scope,
    });
    // The surrounding view says why a store fails.
    refusals.value = "answer" in found ? found.answer : null;
  });
  if (!refusals.value?.count) return null;
  const { count, isComplete, groups } = refusals.value;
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
