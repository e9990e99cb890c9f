/**
 * A run of a simulated cluster as the fragment of an address: a link to it is a bug report.
 *
 * @module
 */

/** An action on the simulated cluster during a {@linkcode Run}, such as killing a node. */
export interface RunStep {
  /** When the action happens, in whole ms of virtual time since the run started. */
  readonly atMs: number;
  /** The action, such as `kill`. Its target is in `to`. */
  readonly what: string;
  readonly to?: string;
}

/** Describes a run of the simulated cluster in the documentation's interactive tour. */
export interface Run {
  readonly seed: number;
  /** The name of the example program that runs in the simulated cluster. */
  readonly scenario?: string;
  /** The playback speed, in simulated seconds per real second. It doesn't affect the run's outcome. Default: 1. */
  readonly speed?: number;
  /** The actions to perform on the cluster during the run, the earliest first. */
  readonly steps?: readonly RunStep[];
}

/** More steps than anyone does by hand. Longer links don't work everywhere. */
const stepsMax = 200;

/** Writes a run, for example `seed=7&steps=6200.kill.west,9000.start.west`. */
export function textOfRun({ seed, scenario, speed, steps = [] }: Run): string {
  const parts = steps.slice(0, stepsMax)
    .map(({ atMs, what, to }) => [atMs, what, ...to ? [to] : []].join("."));
  return [
    `seed=${seed}`,
    ...scenario === undefined ? [] : [`scenario=${scenario}`],
    ...speed === undefined || speed === 1 ? [] : [`speed=${speed}`],
    ...parts.length === 0 ? [] : [`steps=${parts.join(",")}`],
  ].join("&");
}

/** Reads a fragment, with or without `#`. Ignores what it doesn't understand; undefined without a seed. */
export function runOfText(text: string): Run | undefined {
  const fields = new URLSearchParams(text.replace(/^#/, ""));
  const seed = wholeNumber(fields.get("seed"));
  if (seed === undefined) return undefined;
  const speed = Number(fields.get("speed") ?? 1);
  const scenario = fields.get("scenario");
  const steps = (fields.get("steps") ?? "").split(",").slice(0, stepsMax)
    .flatMap((part) => {
      const [at, what, to] = part.split(".");
      const atMs = wholeNumber(at);
      if (atMs === undefined || !what) return [];
      return [{ atMs, what, ...to && { to } }];
    });
  return {
    seed,
    ...scenario !== null && { scenario },
    ...speed > 0 && speed < Infinity && { speed },
    steps: steps.sort((a, b) => a.atMs - b.atMs),
  };
}

function wholeNumber(text: string | null | undefined): number | undefined {
  return text && /^\d{1,15}$/.test(text) ? Number(text) : undefined;
}
