/**
 * What `rookery doctor` reports.
 *
 * @module
 */
/** One line of the doctor's report. */
export interface Finding {
  /** `error`: keeps nodes apart. `hint`: may matter. `ok`: works. */
  readonly level: "error" | "hint" | "ok";
  /** Identifies the kind of finding, such as `no_route`. */
  readonly code: string;
  readonly message: string;
  /** What to do. Every `error` and `hint` has it. */
  readonly advice?: string;
}

export function error(code: string, message: string, advice: string): Finding {
  return { level: "error", code, message, advice };
}

export function hint(code: string, message: string, advice: string): Finding {
  return { level: "hint", code, message, advice };
}

export function ok(code: string, message: string): Finding {
  return { level: "ok", code, message };
}
