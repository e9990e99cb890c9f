/**
 * The full inspector, over the page.
 *
 * @module
 */
import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";

export function InspectorFrame(
  { onClose }: { readonly onClose: () => void },
): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current!.showModal(), []);
  return (
    <dialog
      class="tour-inspector"
      ref={dialog}
      onClose={onClose}
      aria-label="Inspector"
    >
      <header>
        <p>The inspector, as on a real node</p>
        <button type="button" onClick={() => dialog.current!.close()}>
          Back to the tour
        </button>
      </header>
      <iframe
        src={new URL("inspector.html", import.meta.url).href}
        title="Inspector"
      />
    </dialog>
  );
}
