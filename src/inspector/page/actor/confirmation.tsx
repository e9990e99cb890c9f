/**
 * Asks before something that can't be undone.
 *
 * @module
 */
import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";

interface ConfirmationProps {
  readonly title: string;
  /** Path of the actor. */
  readonly about: string;
  readonly warning: string;
  /** Label of the button that confirms. */
  readonly verb: string;
  readonly confirm: () => void;
  readonly cancel: () => void;
}

export function Confirmation(props: ConfirmationProps): JSX.Element {
  const { title, about, warning, verb, confirm, cancel } = props;
  const dialog = useRef<HTMLDialogElement>(null);
  const isConfirmed = useRef(false);
  // At once, because the next key can come before the next frame.
  useLayoutEffect(() => {
    const before = document.activeElement;
    dialog.current!.showModal();
    // Nothing else can get the focus until the dialog is removed.
    return () => {
      queueMicrotask(() => {
        if (before instanceof HTMLElement) before.focus();
      });
      // A question that went with the connection or its actor must not come back by itself.
      if (!isConfirmed.current) cancel();
    };
  }, []);
  return (
    <dialog
      ref={dialog}
      class="dialog floating"
      aria-labelledby="dialog-title"
      aria-describedby="dialog-about"
      onClose={cancel}
    >
      <h2 id="dialog-title">{title}</h2>
      <div id="dialog-about">
        <p class="mono">{about}</p>
        <p>{warning}</p>
      </div>
      <div class="dialog-buttons">
        <button type="button" onClick={cancel} autofocus>Cancel</button>
        <button
          type="button"
          class="danger"
          onClick={() => {
            isConfirmed.current = true;
            confirm();
          }}
        >
          {verb}
        </button>
      </div>
    </dialog>
  );
}
