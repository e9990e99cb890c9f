/** @jsxRuntime automatic */
/** @jsxImportSource react */
/** @jsxImportSourceTypes @types/react */
// @ts-types="@types/react"
import {
  type KeyboardEvent,
  type PointerEvent,
  type ReactNode,
  useLayoutEffect,
  useRef,
} from "react";
import {
  colours,
  type Edit,
  fitted,
  limits,
  type Note,
  type Point,
  size,
} from "../notes.ts";
import { tint } from "./user.ts";
import { newId } from "./new_id.ts";

const arrows: Record<string, Point> = {
  ArrowLeft: { x: -20, y: 0 },
  ArrowRight: { x: 20, y: 0 },
  ArrowUp: { x: 0, y: -20 },
  ArrowDown: { x: 0, y: 20 },
};

/** The drafts that this window has written. Another window may have the same user. */
const ownDrafts = new Set<string | undefined>();

let awaited = { id: "", caret: 0 };

/** Lets the user type on in a note that doesn't exist yet. */
export function focusWhenShown(id: string, caret: number): void {
  awaited = { id, caret };
}

/** A caret behind the change moves with the text after it. */
function movedCaret(caret: number, before: string, after: string): number {
  let same = 0;
  while (same < caret && before[same] === after[same]) same++;
  return same === caret
    ? caret
    : Math.max(same, caret + after.length - before.length);
}

export function StickyNote(
  { id, note, send }: { id: string; note: Note; send: (edit: Edit) => void },
): ReactNode {
  const grip = useRef<HTMLButtonElement>(null);
  const field = useRef<HTMLTextAreaElement>(null);
  /** From the pointer to the note's corner, during a drag. */
  const offset = useRef<Point>(undefined);
  const copyId = useRef("");
  const isBusy = note.isTyping && !ownDrafts.has(note.draft);

  useLayoutEffect(() => {
    if (awaited.id !== id) return;
    field.current!.focus();
    field.current!.setSelectionRange(awaited.caret, awaited.caret);
  }, []);

  // A browser puts the caret at the end of a text that someone else has changed.
  const { value: shown = note.text, selectionStart = 0, selectionEnd = 0 } =
    field.current ?? {};
  useLayoutEffect(() => {
    if (shown === note.text) return;
    const place = (caret: number): number =>
      movedCaret(caret, shown, note.text);
    field.current!.setSelectionRange(
      place(selectionStart),
      place(selectionEnd),
    );
  });

  function write({ value: text, selectionEnd }: HTMLTextAreaElement): void {
    copyId.current ||= newId();
    ownDrafts.add(copyId.current);
    focusWhenShown(copyId.current, selectionEnd);
    const before = isBusy ? null : note.text;
    const look = { x: note.x, y: note.y, colour: note.colour };
    send({ type: "write", id, text, before, copyId: copyId.current, look });
  }

  function grab(event: PointerEvent<HTMLElement>): void {
    const target = event.target as unknown as HTMLElement;
    const isControl = target.matches("textarea:focus, footer button");
    if (isControl || event.button !== 0) return;
    offset.current = { x: note.x - event.clientX, y: note.y - event.clientY };
    event.currentTarget.setPointerCapture(event.pointerId);
  }

  function drag({ clientX, clientY }: PointerEvent): void {
    if (!offset.current) return;
    const x = clientX + offset.current.x, y = clientY + offset.current.y;
    if (Math.hypot(x - note.x, y - note.y) < 4) return; // an unsteady click
    grip.current!.focus();
    send({ type: "move", id, ...fitted({ x, y }) });
  }

  function nudge(event: KeyboardEvent): void {
    const step = arrows[event.key];
    if (!step) return;
    event.preventDefault();
    const place = fitted({ x: note.x + step.x, y: note.y + step.y });
    send({ type: "move", id, ...place });
  }

  return (
    <article
      className={`note ${note.colour} ${isBusy ? "busy" : ""}`}
      style={{
        ...tint(note.writer),
        left: note.x,
        top: note.y,
        width: size,
        zIndex: note.z,
      }}
      tabIndex={-1}
      onPointerDown={grab}
      onPointerMove={drag}
      onLostPointerCapture={() => offset.current = undefined}
    >
      <button
        ref={grip}
        type="button"
        className="grip"
        aria-label="Move with the arrow keys"
        onKeyDown={nudge}
      />
      <textarea
        ref={field}
        aria-label="Text"
        placeholder="Write something"
        maxLength={limits.text}
        value={note.text}
        onChange={({ target }) => write(target)}
        onBlur={() => copyId.current = ""}
      />
      <footer>
        <small>{note.writer}{isBusy && " is typing…"}</small>
        {colours.map((colour) => (
          <button
            key={colour}
            type="button"
            className={`swatch ${colour}`}
            aria-label={`Make it ${colour}`}
            aria-pressed={colour === note.colour}
            onClick={() => send({ type: "paint", id, colour })}
          />
        ))}
        <button
          type="button"
          aria-label="Delete"
          disabled={isBusy}
          onClick={() => send({ type: "remove", id, before: note.text })}
        >
          <svg viewBox="0 0 20 20">
            <path d="M4 6h12M8 6V4h4v2M6 6l.7 10h6.6L14 6" />
          </svg>
        </button>
      </footer>
    </article>
  );
}
