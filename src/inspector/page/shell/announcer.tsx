/**
 * Shows notifications.
 *
 * @module
 */
import type { JSX } from "preact";
import { announcement } from "./announcements.ts";
import { Icon } from "./icons.tsx";

/** A live region. Screen readers need it to exist before its text changes. */
export function Announcer(): JSX.Element {
  const shown = announcement.value;
  return (
    <div class="announcer" role="status" aria-live="polite">
      {shown && (
        <p
          key={shown.number}
          class={shown.isUnseen
            ? "unseen"
            : shown.isBad
            ? "toast floating bad"
            : "toast floating"}
        >
          {shown.isBad && <Icon name="lost" />}
          {shown.text}
        </p>
      )}
    </div>
  );
}
