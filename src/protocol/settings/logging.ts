/**
 * Settings of the log: levels and format.
 *
 * @module
 */
import * as v from "valibot";
import {
  inheritedNames,
  notAList,
  settingsObject,
  text,
  whole,
} from "./checks.ts";

/** Settings of the log. All are optional. */
export interface LoggingSettings {
  /** Lowest level to log. Default: `info`. */
  readonly level?: LogLevel;
  /** Levels of actors and everything below them, by path: `{"topologies/gossip": "debug"}`. */
  readonly levels?: Readonly<Record<string, LogLevel>>;
  /** `text` for people, or `json` for programs. Default: `text`. */
  readonly format?: "text" | "json";
  /**
   * Time in seconds within which repeated lines are counted instead of written. The first line is written at once, and then
   * one in each such period, with the number of repetitions. A neighbouring cluster with another secret is logged only
   * once. 0 writes every line. Default: 10.
   */
  readonly fold_seconds?: number;
}

/** `off` disables logging. */
export type LogLevel = (typeof logLevels)[number];

/** Lowest first. */
export const logLevels = ["debug", "info", "warning", "error", "off"] as const;

/** Largest number of actors with a level of their own. */
export const logLevelsMax = 256;

export const logLevel = v.picklist(
  logLevels,
  `allowed: ${logLevels.map((level) => `"${level}"`).join(", ")}`,
);

/** One hour. */
const foldSecondsMax = 3_600;

const levelEntries = {
  level: v.optional(logLevel, "info"),
  levels: v.optional(
    v.pipe(
      notAList("levels by path"),
      v.check(
        (given) => !inheritedNames.some((name) => Object.hasOwn(given, name)),
        `allowed as an actor's path: none of ${inheritedNames.join(", ")}`,
      ),
      v.check(
        (given) => Object.keys(given).length <= logLevelsMax,
        `allowed: at most ${logLevelsMax} levels`,
      ),
      v.record(text(255), logLevel),
    ),
    {},
  ),
};

export const logLevelsSchema = v.pipe(
  notAList("levels of a log"),
  settingsObject(levelEntries),
  v.description(
    '`level` applies to everything; default: "info". `levels` apply to single actors and everything below them, by path.',
  ),
);

export type LogLevels = v.InferOutput<typeof logLevelsSchema>;

export const loggingSchema = v.pipe(
  notAList("settings of logs"),
  settingsObject({
    ...levelEntries,
    format: v.optional(
      v.picklist(["text", "json"], 'allowed: "text" or "json"'),
      "text",
    ),
    fold_seconds: v.optional(whole(0, foldSecondsMax), 10),
  }),
);

/** Settings of the log, with defaults filled in. */
export type ResolvedLogging = v.InferOutput<typeof loggingSchema>;
