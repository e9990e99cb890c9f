/**
 * The kinds of problems, and their rules. Each is a label of the gauge, and has a runbook in docs/reference/problems.md.
 *
 * @module
 */

export const minuteMs = 60_000;

/** Time after which most problems become critical if they go on, and expire if they don't, in ms. */
export const lastingMs = 5 * minuteMs;

interface Rules {
  /** Infinity for the kinds that outside input can trigger. */
  readonly criticalAfterMs: number;
  /** For how long one occurrence lasts, unless its finding says otherwise. Default: 0. */
  readonly holdsMs?: number;
  /** Time from then until the problem is over. Default: `lastingMs`. */
  readonly expiresAfterMs?: number;
}

const rows = {
  store_rewound: { criticalAfterMs: 0, holdsMs: 60 * minuteMs },
  actors_parked: { criticalAfterMs: 0 },
  store_failed: { criticalAfterMs: minuteMs, holdsMs: Infinity },
  network_refused: { criticalAfterMs: lastingMs, holdsMs: Infinity },
  alone: { criticalAfterMs: lastingMs },
  node_blocked: { criticalAfterMs: lastingMs },
  events_lost: { criticalAfterMs: lastingMs },
  state_lost: { criticalAfterMs: lastingMs },
  changes_unsaved: { criticalAfterMs: lastingMs },
  // An actor that has run for a while is up. Otherwise a few bursts of bad input would be critical.
  actor_down: { criticalAfterMs: lastingMs, expiresAfterMs: 30_000 },
  // Bursts that are half a minute apart don't add up.
  actor_overloaded: { criticalAfterMs: lastingMs, expiresAfterMs: 30_000 },
  calls_unanswered: { criticalAfterMs: lastingMs },
  work_failing: { criticalAfterMs: lastingMs },
  queue_stalled: { criticalAfterMs: lastingMs },
  type_unhosted: { criticalAfterMs: lastingMs },
  discovery_refused: { criticalAfterMs: Infinity, holdsMs: Infinity },
  node_unreachable: { criticalAfterMs: Infinity },
  peer_refused: { criticalAfterMs: Infinity },
  // A machine may wait for hours on purpose.
  postponed_stalled: { criticalAfterMs: Infinity },
  message_dropped: { criticalAfterMs: Infinity },
  code_failed: { criticalAfterMs: Infinity },
  advice: { criticalAfterMs: Infinity },
} as const;

export type Kind = keyof typeof rows;

export const kinds: Readonly<Record<Kind, Rules>> = rows;
