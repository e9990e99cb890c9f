/**
 * Keeps the keyboard's place when a view is replaced.
 *
 * @module
 */

/** Call it from a control that may disappear with its view. The focus then moves to the panel of the selected actor. */
export function focusPanelIfLost(): void {
  requestAnimationFrame(() => {
    if (document.activeElement !== document.body) return;
    document.querySelector<HTMLElement>(".story-top")
      ?.focus({ preventScroll: true });
  });
}
