/**
 * The settings file of `--config`: read when the node starts, and reloaded on SIGHUP or `POST /reconfigure`.
 *
 * @module
 */
import type { Node } from "../node.ts";
import {
  type Configuration,
  nodeSettingsOf,
} from "../protocol/settings/configuration.ts";
import type { ChangeKind } from "../protocol/settings/changes.ts";
import type { HttpSettings } from "../protocol/settings/http.ts";
import { readConfiguration } from "../protocol/settings/read_configuration.ts";
import type { Output } from "../ports/output.ts";
import { printable } from "../protocol/general/reason.ts";
import type { NodeSettings } from "../protocol/settings/node.ts";
import {
  Reconfiguration,
  type ReconfigurationResult,
  type SettingsTakers,
} from "../http/reconfiguration.ts";
import { problemLine, readSettingsText } from "./json_input.ts";
import { readPemFile } from "./options/pem_file.ts";
import { UsageError } from "./options/secret.ts";

/** Lists the ignored settings of a file, if there are any. */
export function ignoredLine(
  path: string,
  ignored: readonly string[],
): string | undefined {
  if (ignored.length === 0) return undefined;
  return printable(
    `${path}: ignored settings that only gossiperl uses: ${ignored.join(", ")}`,
  );
}

export class SettingsFile {
  readonly path: string;
  /** Lists the settings in the file that only gossiperl uses, if there are any. */
  readonly ignoredLine: string | undefined;
  readonly #configuration: Configuration;
  #reconfiguration: Reconfiguration | undefined;

  /**
   * Reads the file.
   *
   * @throws {UsageError} If the file can't be read, or with one line for each problem in it.
   */
  constructor(path: string) {
    this.path = path;
    const read = readConfiguration(readSettingsText(path));
    if (!read.ok) {
      const lines = read.problems.map((problem) => problemLine(path, problem));
      throw new UsageError(lines.join("\n"));
    }
    this.#configuration = read.value.configuration;
    this.ignoredLine = ignoredLine(path, read.value.ignored);
  }

  /** The running node's configuration; before {@linkcode follow}, that of the file. */
  get configuration(): Configuration {
    return this.#reconfiguration?.configuration ?? this.#configuration;
  }

  /**
   * Returns the settings to start a node with, with `http` as in {@linkcode httpSettings}.
   *
   * @throws {UsageError} If a file that `rest_ssl` names can't be read.
   */
  start(): NodeSettings {
    const { http: _, ...rest } = nodeSettingsOf(this.#configuration);
    const http = this.httpSettings(this.#configuration);
    return { ...rest, ...(http && { http }) };
  }

  /**
   * Returns the file's HTTP settings without defaults: a user that is null is turned off, a missing one is generated.
   *
   * @throws {UsageError} If a file that `rest_ssl` names can't be read.
   */
  httpSettings(
    { http, rest_ssl, givenHttpSettings }: Pick<
      Configuration,
      "http" | "rest_ssl" | "givenHttpSettings"
    >,
  ): HttpSettings | undefined {
    if (!http) return undefined;
    const settings: HttpSettings = Object.fromEntries(
      Object.entries(http).filter(([setting]) =>
        givenHttpSettings.includes(setting)
      ),
    );
    if (!rest_ssl) return settings;
    const { certfile, keyfile, cacertfile } = rest_ssl;
    const chain = [certfile, ...cacertfile === undefined ? [] : [cacertfile]];
    const cert = chain.map((path) =>
      readPemFile(this.#beside(path), "certificate")
    );
    const key = readPemFile(this.#beside(keyfile), "private key");
    return { ...settings, tls: { cert: cert.join("\n"), key } };
  }

  /** Resolves a path in the file, which is relative to the file's folder. */
  #beside(path: string): string {
    if (/^(?:[/\\]|[A-Za-z]:)/.test(path)) return path;
    const [folder = ""] = /^.*[/\\]/.exec(this.path) ?? [];
    return folder + path;
  }

  /** Applies changes of the file to this node and to `takers` from now on. */
  follow(node: Node, takers: SettingsTakers): void {
    this.#reconfiguration = new Reconfiguration(
      node,
      this.#configuration,
      takers,
    );
  }

  /** Reloads the file and applies what changed. Never rejects. */
  async reread(): Promise<ReconfigurationResult> {
    const refuse = (message: string): ReconfigurationResult => ({
      ok: false,
      problems: [{ line: 1, column: 1, message }],
    });
    if (!this.#reconfiguration) return refuse("the node has not started yet");
    try {
      const text = readSettingsText(this.path);
      return await this.#reconfiguration.reconfigure(text);
    } catch (error) {
      return refuse((error as Error).message);
    }
  }

  /** Prints the result of {@linkcode reread}. */
  print(
    result: ReconfigurationResult,
    { json, quiet, out, err }: {
      readonly json: boolean;
      readonly quiet: boolean;
      readonly out: Output;
      readonly err: Output;
    },
  ): void {
    const { path } = this;
    if (result.ok) {
      const changes = Object.fromEntries(result.changes);
      const text = Object.entries(changes)
        .map(([setting, kind]) => `${setting}${effects[kind]}`).join(", ");
      const event = { event: "settings_applied", file: path, changes };
      const line = json
        ? JSON.stringify(event)
        : `${path}  settings applied: ${text || "nothing changed"}`;
      if (!quiet) out.line(printable(line));
      return;
    }
    for (const problem of result.problems) {
      err.line(`error: ${problemLine(path, problem)}`);
    }
    err.line("error: no settings were changed");
    if (!json || quiet) return;
    const { problems } = result;
    const event = { event: "settings_refused", file: path, problems };
    out.line(printable(JSON.stringify(event)));
  }
}

const effects: Readonly<Record<ChangeKind, string>> = {
  keep: " (no effect)",
  announce: "",
  rebind: " (socket reopened)",
  restart: " (restarted)",
  start: " (started)",
  stop: " (stopped)",
  needs_restart: " (takes effect after a restart)",
};
