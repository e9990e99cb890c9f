/**
 * What users can do to notes. The board applies each edit, and a page applies its own in advance.
 *
 * @module
 */
import * as v from "valibot";

export const colours = ["yellow", "pink", "blue", "green", "violet"] as const;
export const limits = { notes: 200, text: 280, x: 2_400, y: 1_600 };

/** The width of a note, in pixels. */
export const size = 200;

/** Users and boards have names of up to 40 characters, without control characters. */
export const isName = (text: string): boolean =>
  /^[^\p{Cc}\p{Cs}]{1,40}$/u.test(text);

const id = v.pipe(v.string(), v.uuid());
const text = v.pipe(v.string(), v.maxLength(limits.text));
const colour = v.picklist(colours);
const x = v.pipe(v.number(), v.minValue(0), v.maxValue(limits.x));
const y = v.pipe(v.number(), v.minValue(0), v.maxValue(limits.y));

export const point = v.strictObject({ type: v.literal("point"), x, y });

export const edit = v.variant("type", [
  v.strictObject({ type: v.literal("add"), id, x, y, colour }),
  v.strictObject({ type: v.literal("move"), id, x, y }),
  v.strictObject({ type: v.literal("paint"), id, colour }),
  v.strictObject({
    type: v.literal("remove"),
    id,
    before: v.optional(text), // what the user saw
  }),
  v.strictObject({
    type: v.literal("write"),
    id,
    text,
    before: v.nullable(text), // what the writer saw; null during another's typing
    copyId: id, // for a copy, if someone else writes too
    look: v.optional(v.strictObject({ x, y, colour })), // to bring a removed note back
  }),
]);

export type Edit = v.InferOutput<typeof edit>;

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Note extends Point {
  readonly z: number;
  readonly colour: typeof colours[number];
  readonly text: string;
  /** Who wrote in it last. */
  readonly writer: string;
  /** The `copyId` of the last write. Unlike a name, it tells two windows of one user apart. */
  readonly draft?: string;
  readonly isTyping?: boolean;
}

export type Notes = Readonly<Record<string, Note>>;

export function apply(notes: Notes, edit: Edit & { by: string }): Notes {
  const { id, by: writer } = edit;
  const { [id]: note, ...others } = notes;
  const z = 1 + Math.max(0, ...Object.values(others).map(({ z }) => z));
  if (edit.type === "add") {
    const added = { ...fitted(edit), z, colour: edit.colour, text: "", writer };
    return { ...notes, [id]: note ?? added };
  }
  if (edit.type === "write") return write(notes, edit, z);
  if (!note) return notes; // someone has just removed it
  switch (edit.type) {
    case "move":
      return { ...notes, [id]: { ...note, ...fitted(edit), z } };
    case "paint":
      return { ...notes, [id]: { ...note, colour: edit.colour } };
    case "remove":
      // A note stays if it has got text that the user hasn't seen.
      return note.text === (edit.before ?? note.text) ? others : notes;
  }
}

/** No typing is lost: the later of two writers gets a copy of the note, and a removed note comes back. */
function write(
  notes: Notes,
  edit: Edit & { type: "write"; by: string },
  z: number,
): Notes {
  const { id, text, before, copyId, by: writer } = edit;
  const { look = { x: 0, y: 0, colour: colours[0] } } = edit;
  const note = notes[id], copy = notes[copyId];
  const put = (at: string, base: Omit<Note, "text" | "writer">): Notes => ({
    ...withoutTyping(notes, writer),
    [at]: { ...base, text, writer, draft: copyId, isTyping: true },
  });
  if (copy) return put(copyId, copy);
  if (!note) return put(id, { ...look, ...fitted(look), z });
  if (note.draft === copyId || note.text === before) return put(id, note);
  const beside = fitted({ x: note.x + 40, y: note.y + 90 });
  return put(copyId, { ...note, ...beside, z });
}

export function withoutTyping(notes: Notes, writer: string): Notes {
  const all = { ...notes };
  for (const [id, note] of Object.entries(notes)) {
    if (note.isTyping && note.writer === writer) {
      all[id] = { ...note, isTyping: false };
    }
  }
  return all;
}

/** The nearest place at which a whole note is on the board. */
export function fitted({ x, y }: Point): Point {
  return {
    x: Math.round(Math.max(0, Math.min(x, limits.x - size))),
    y: Math.round(Math.max(0, Math.min(y, limits.y - size))),
  };
}
