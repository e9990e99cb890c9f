/**
 * The settings file: the settings of a node and its logs. gossiperl's names for the HTTP server (`rest_ip`,
 * `rest_port`, `rest_ssl`, `rest_user`, `superuser`) are aliases for settings in `http`.
 *
 * The checks here need no network: each setting must be known and valid, and no two sockets may use the same address.
 *
 * @module
 */
import * as v from "valibot";
import {
  type Finding,
  findingsOf,
  isObject,
  notAList,
  settingsObject,
} from "./checks.ts";
import {
  isNamedForSources,
  nameMissing,
} from "../distribution/node_sources.ts";
import { clashesOf } from "./sockets.ts";
import type { HttpUser } from "./http.ts";
import {
  loggingSchema,
  type LoggingSettings,
  type ResolvedLogging,
} from "./logging.ts";
import {
  nestedSettings,
  nodeEntries,
  type NodeSettings,
  type ResolvedSettings,
  withAnnouncing,
} from "./node.ts";

/** The contents of a settings file. All settings are optional. */
export interface ConfigurationFile extends NodeSettings {
  /** Levels and format of the log. */
  readonly logging?: LoggingSettings;
  /** The schema for editors. The node ignores it. */
  readonly $schema?: string;
  /** gossiperl's name for `http.address`. */
  readonly rest_ip?: string;
  /** gossiperl's name for `http.port`. */
  readonly rest_port?: number;
  /** gossiperl's form of `http.tls`: PEM files, relative to the settings file. Needs `--allow-read`. */
  readonly rest_ssl?: RestSsl;
  /** gossiperl's name for `http.rest_user`. */
  readonly rest_user?: HttpUser | null;
  /** gossiperl's name for `http.superuser`. */
  readonly superuser?: HttpUser | null;
  /** Accepted from gossiperl's `settings.json`, and ignored. */
  readonly rest_num_acceptors?: unknown;
  /** Accepted from gossiperl's `settings.json`, and ignored. */
  readonly statictics_backend?: unknown;
  /** The correct spelling of `statictics_backend`; also ignored. */
  readonly statistics_backend?: unknown;
}

/** PEM files of a certificate. */
interface RestSsl {
  /** Intermediate certificates, which the server sends with its own. */
  readonly cacertfile?: string;
  /** The server's certificate. */
  readonly certfile: string;
  /** The private key. */
  readonly keyfile: string;
}

/** A validated settings file, with defaults filled in. */
export interface Configuration extends ResolvedSettings {
  /** Logging. Without it, the options of the command apply. */
  readonly logging?: ResolvedLogging | undefined;
  /** Files that replace `http.tls`, which is `true` until they are read. */
  readonly rest_ssl?: RestSsl | undefined;
  /** Settings of `http` that the file contains, without defaults. */
  readonly givenHttpSettings: readonly string[];
}

type Checked =
  | { readonly ok: true; readonly value: Configuration }
  | { readonly ok: false; readonly findings: readonly Finding[] };

/** gossiperl's names, and their equivalents in `http`. */
export const restNames: Readonly<Record<string, string>> = {
  rest_ip: "address",
  rest_port: "port",
  rest_user: "rest_user",
  superuser: "superuser",
};

/** Settings of gossiperl's `settings.json` without a meaning here. */
const ignored = {
  rest_num_acceptors: v.optional(v.unknown()),
  statictics_backend: v.optional(v.unknown()),
  statistics_backend: v.optional(v.unknown()),
};

/** Settings of a file that the node accepts and ignores. */
export function ignoredIn(given: unknown): readonly string[] {
  return isObject(given)
    ? Object.keys(ignored).filter((name) => Object.hasOwn(given, name))
    : [];
}

const fileName = v.pipe(
  v.string("allowed: the name of a file"),
  v.minLength(1, "allowed: the name of a file"),
  v.maxLength(4_096, "allowed: the name of a file"),
);

/** The entries of a settings file, except gossiperl's aliases. */
export const configurationEntries = {
  ...nodeEntries,
  rest_ssl: v.optional(
    v.pipe(
      notAList("names of files: certfile, keyfile and cacertfile"),
      settingsObject({
        cacertfile: v.optional(fileName),
        certfile: fileName,
        keyfile: fileName,
      }),
    ),
  ),
  logging: v.optional(loggingSchema),
  $schema: v.optional(v.string("allowed: a text")),
  ...ignored,
};

const configurationSchema = v.pipe(
  notAList("settings of a node"),
  settingsObject(configurationEntries, nestedSettings),
  v.forward(v.check((settings) => isNamedForSources(settings), nameMissing), [
    "name",
  ]),
  v.transform(({
    $schema: _,
    rest_num_acceptors: _acceptors,
    statictics_backend: _misspelt,
    statistics_backend: _backend,
    ...rest
  }) => withAnnouncing(rest)),
);

/** Validates the contents of a settings file and fills in defaults. */
export function checkConfiguration(given: unknown): Checked {
  const { taken, findings } = isObject(given)
    ? withoutRestNames(given)
    : { taken: given, findings: [] };
  const http = isObject(taken) ? taken.http : undefined;
  const parsed = v.safeParse(configurationSchema, taken);
  const wrong = parsed.success
    ? clashesOf(parsed.output)
    : findingsOf(parsed.issues, {
      rename: (path) => asWritten(path, given),
    });
  const all = [...findings, ...wrong];
  return parsed.success && all.length === 0
    ? {
      ok: true,
      value: {
        ...parsed.output,
        givenHttpSettings: isObject(http) ? Object.keys(http) : [],
      },
    }
    : { ok: false, findings: all };
}

/** The part of a configuration that `startNode` takes. */
export function nodeSettingsOf(
  { logging: _l, rest_ssl: _r, givenHttpSettings: _s, ...settings }:
    Configuration,
): NodeSettings {
  // Validated settings pass validation again.
  return settings as NodeSettings;
}

type Unchecked = Readonly<Record<string, unknown>>;

/** Moves gossiperl's aliases into `http`, where they are validated. */
function withoutRestNames(given: Unchecked) {
  const { http = {}, ...others }: Record<string, unknown> = given;
  const names = Object.keys(restNames).filter((name) =>
    Object.hasOwn(given, name)
  );
  const isTls = given.rest_ssl !== undefined;
  if (names.length === 0 && !isTls || !isObject(http)) {
    return { taken: given, findings: [] };
  }
  const ours: Record<string, unknown> = { ...http }, findings: Finding[] = [];
  const move = (name: string, setting: string, value: unknown): void => {
    const text = `${name}: http.${setting} is set as well; remove one of them`;
    if (Object.hasOwn(http, setting)) findings.push({ path: [name], text });
    ours[setting] = value;
  };
  for (const name of names) {
    move(name, restNames[name]!, given[name]);
    delete others[name];
  }
  // The program that reads the files reports errors in them.
  if (isTls) move("rest_ssl", "tls", true);
  return { taken: { ...others, http: ours }, findings };
}

/** Converts `http.address` to `rest_ip` if the file uses that name. */
function asWritten(
  path: readonly string[],
  given: unknown,
): readonly string[] {
  const [part, setting, ...deeper] = path;
  if (part !== "http" || !isObject(given)) return path;
  const name = Object.keys(restNames).find((name) =>
    restNames[name] === setting && Object.hasOwn(given, name)
  );
  return name === undefined ? path : [name, ...deeper];
}
