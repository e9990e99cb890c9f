/**
 * Reads what programs with `@statelyai/inspect` (0.7) report about their actors.
 *
 * @module
 */
import * as v from "valibot";

/** Longest name or id. */
const textCharsMax = 1_000;

const text = v.pipe(v.string(), v.transform((it) => it.slice(0, textCharsMax)));
const maybeText = v.fallback(v.optional(text), undefined);

/** Keeps all fields, and takes anything else for an empty object. */
const fields = v.pipe(
  v.optional(v.unknown(), null),
  v.transform((it): Readonly<Record<string, unknown>> =>
    typeof it === "object" ? { ...it } : {}
  ),
);

const event = v.pipe(
  fields,
  v.transform((it) => ({ ...it, type: v.parse(maybeText, it.type) ?? "" })),
);

const common = {
  /** The actor's id in its program. */
  sessionId: text,
  /** In ms since the Unix epoch. */
  createdAt: v.pipe(
    v.optional(v.unknown(), null),
    v.transform((it) => Number(it) || Date.now()),
  ),
};

/** A report, with the fields that are used here. */
export const reportSchema = v.variant("type", [
  v.object({
    ...common,
    type: v.literal("@xstate.actor"),
    name: maybeText,
    parentId: maybeText,
    /** The machine's configuration as JSON, without functions. */
    definition: v.fallback(v.optional(v.string()), undefined),
    snapshot: fields,
  }),
  v.object({
    ...common,
    type: v.literal("@xstate.event"),
    sourceId: maybeText,
    event,
  }),
  v.object({
    ...common,
    type: v.literal("@xstate.snapshot"),
    event,
    snapshot: fields,
  }),
]);

export type Report = v.InferOutput<typeof reportSchema>;

/** What a web page sends when its inspector stops. It also stands for a closed page or socket. */
export const goodbye = { type: "@statelyai.disconnected" } as const;

export function isGoodbye(given: unknown): boolean {
  return Object(given).type === goodbye.type;
}
