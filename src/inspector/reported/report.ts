/**
 * Reads what programs with `@statelyai/inspect` (0.7) report about their actors.
 *
 * @module
 */

/** A report, with the fields that are used here. */
export type Report =
  & {
    /** The actor's id in its program. */
    readonly sessionId: string;
    /** In ms since the Unix epoch. */
    readonly atMs: number;
  }
  & (
    | {
      readonly type: "actor";
      readonly name: string;
      readonly parentId: string | undefined;
      /** The machine's configuration as JSON, without functions. */
      readonly definition: string | undefined;
      readonly snapshot: ReportedState;
    }
    | {
      readonly type: "event";
      readonly sourceId: string | undefined;
      readonly event: ReportedEvent;
    }
    | {
      readonly type: "snapshot";
      readonly event: ReportedEvent;
      readonly snapshot: ReportedState;
    }
  );

export interface ReportedEvent {
  readonly type: string;
}

export interface ReportedState {
  readonly status?: unknown;
  readonly value?: unknown;
  readonly tags?: unknown;
  readonly context?: unknown;
  readonly error?: unknown;
}

/** What a web page sends when its inspector stops. It also stands for a closed page or socket. */
export const goodbye = { type: "@statelyai.disconnected" } as const;

export function isGoodbye(given: unknown): boolean {
  return recordOf(given)["type"] === goodbye.type;
}

/** Longest name or id. */
const textCharsMax = 1_000;

/** Parses a report; undefined if it is something else. */
export function reportOf(given: unknown): Report | undefined {
  const { type, createdAt, ...fields } = recordOf(given);
  const sessionId = textOf(fields["sessionId"]);
  if (sessionId === undefined) return undefined;
  const common = { sessionId, atMs: Number(createdAt) || Date.now() };
  const snapshot = recordOf(fields["snapshot"]);
  const event = eventOf(fields["event"]);
  switch (type) {
    case "@xstate.actor":
      return {
        ...common,
        type: "actor",
        name: textOf(fields["name"]) ?? sessionId,
        parentId: textOf(fields["parentId"]),
        definition: typeof fields["definition"] === "string"
          ? fields["definition"]
          : undefined,
        snapshot,
      };
    case "@xstate.event":
      return {
        ...common,
        type: "event",
        sourceId: textOf(fields["sourceId"]),
        event,
      };
    case "@xstate.snapshot":
      return { ...common, type: "snapshot", event, snapshot };
    default:
      return undefined;
  }
}

function eventOf(given: unknown): ReportedEvent {
  const event = recordOf(given);
  return { ...event, type: textOf(event["type"]) ?? "" };
}

function recordOf(given: unknown): Readonly<Record<string, unknown>> {
  const isRecord = typeof given === "object" && given !== null;
  return isRecord ? given as Readonly<Record<string, unknown>> : {};
}

function textOf(given: unknown): string | undefined {
  return typeof given === "string" ? given.slice(0, textCharsMax) : undefined;
}
