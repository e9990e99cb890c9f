/**
 * Applies a changed settings file to a running node: only the differences, and either all of them or none.
 *
 * All settings are checked before anything changes. If the network then refuses a change, the changes before it are undone
 * in reverse order. A topology or overlay whose entry in the file has changed becomes what the file says, whatever REST has
 * done to it. All others stay as they are.
 *
 * @module
 */
import type { Node } from "../api/node.ts";
import type { OverlaySettings } from "../protocol/overlay/settings.ts";
import { fromShownSettings } from "../protocol/overlay/shown_settings.ts";
import type { ChangeKind } from "../protocol/settings/changes.ts";
import type { Configuration } from "../protocol/settings/configuration.ts";
import {
  configurationDifference,
  type Step,
} from "../protocol/settings/configuration_difference.ts";
import type { Problem } from "../protocol/settings/configuration_text.ts";
import {
  type PlaceOf,
  readConfiguration,
} from "../protocol/settings/read_configuration.ts";
import { fromFile } from "../protocol/distribution/omissions.ts";
import type { DistributionSettings } from "../protocol/distribution/settings.ts";
import { reasonOf } from "../protocol/general/reason.ts";
import { SettingsError } from "../protocol/settings/checks.ts";
import { Mutex } from "../protocol/general/mutex.ts";

export type ReconfigurationResult =
  /** Applied. `changes` says what each changed setting required, by its name. */
  | { readonly ok: true; readonly changes: ReadonlyMap<string, ChangeKind> }
  /** Refused; nothing changed. */
  | { readonly ok: false; readonly problems: readonly Problem[] };

/** Functions that apply settings in place of the node, or settings that the node doesn't have. */
export interface SettingsTakers {
  /** Applies log settings; must not throw. */
  readonly logging: (settings: Configuration["logging"]) => void;
  /**
   * Applies settings of the HTTP server; undefined removes the server. Also called with unchanged settings, because the files
   * that they name may have changed.
   *
   * @returns Changes that the text of the settings file doesn't show.
   * @throws If they are refused; the settings before stay in force.
   */
  readonly http: (
    configuration: Pick<
      Configuration,
      "http" | "rest_ssl" | "givenHttpSettings"
    >,
  ) => Promise<ReadonlyMap<string, ChangeKind> | void>;
}

/** The parts of a node that a settings file describes. */
type Reconfigurable = Pick<
  Node,
  "topologies" | "overlays" | "reconfigureDistribution"
>;

/** Changes the configuration of a running node. */
export class Reconfiguration {
  readonly #node: Reconfigurable;
  readonly #takers: SettingsTakers;
  readonly #mutex = new Mutex();
  #configuration: Configuration;

  /** @param configuration What the node was started with. */
  constructor(
    node: Reconfigurable,
    configuration: Configuration,
    takers: SettingsTakers,
  ) {
    this.#node = node;
    this.#configuration = configuration;
    this.#takers = takers;
  }

  /** The configuration in force. */
  get configuration(): Configuration {
    return this.#configuration;
  }

  /**
   * Applies the text of a settings file, after the calls before it have finished. Never rejects.
   *
   * @returns What changed, or the problems with their line and column.
   */
  reconfigure(text: string): Promise<ReconfigurationResult> {
    return this.#mutex.take(async () => {
      const read = readConfiguration(text, this.#present());
      if (!read.ok) return read;
      return await this.#apply(read.value.configuration, read.value.placeOf);
    });
  }

  /** The settings in force, in the places where a file has them. REST may have changed topologies and overlays. */
  #present(): object {
    const { http, distribution } = this.#configuration;
    const running = (parts: Node["topologies" | "overlays"]): object =>
      Object.fromEntries(
        parts.names().map((name) => [name, parts.settings(name)]),
      );
    return {
      distribution,
      http,
      rest_user: http?.rest_user,
      superuser: http?.superuser,
      topologies: running(this.#node.topologies),
      overlays: running(this.#node.overlays),
    };
  }

  /** The previous file, with what runs now in place of each entry that `after` changes. */
  #startingPoint(after: Configuration): Configuration {
    const before = this.#configuration;
    const entries: Record<Step["part"], Record<string, unknown>> = {
      topologies: { ...before.topologies },
      overlays: { ...before.overlays },
    };
    const names = {
      topologies: new Set(this.#node.topologies.names()),
      overlays: new Set(this.#node.overlays.names()),
    };
    for (const { part, name } of configurationDifference(before, after).steps) {
      const running = names[part].has(name) && this.#running(part, name);
      if (!running) delete entries[part][name];
      else if (part === "topologies") entries[part][name] = running;
      else {
        // A generated name and the address of an interface are no differences.
        const wanted = after.overlays[name];
        const named = wanted?.member_name ?? before.overlays[name]?.member_name;
        entries[part][name] = {
          ...running,
          ...(named === undefined && { member_name: undefined }),
          ...(running.iface !== undefined && { ip: wanted?.ip }),
        };
      }
    }
    return { ...before, ...entries } as Configuration;
  }

  #running(part: Step["part"], name: string): OverlaySettings {
    const parts = this.#node[part];
    return fromShownSettings(name, parts.settings(name)) as OverlaySettings;
  }

  async #apply(
    after: Configuration,
    placeOf: PlaceOf,
  ): Promise<ReconfigurationResult> {
    const before = this.#startingPoint(after);
    const { changes: written, steps } = configurationDifference(before, after);
    const changes = new Map(written);
    const stuck = [...changes].filter(([, kind]) => kind === "needs_restart");
    if (stuck.length > 0) {
      const problems = stuck.map(([setting]) => ({
        ...placeOf(setting.split(".")),
        message: `${setting}: a change needs a restart of the node${
          reasonOfRestart(setting)
        }. Nothing was changed`,
      }));
      return { ok: false, problems };
    }
    const undo: Undo[] = [];
    let where: readonly string[] = [];
    try {
      // Removals can't fail, and undoing one would not bring back its token and subscribers.
      const end = steps.findLastIndex(({ does }) => does !== "remove") + 1;
      const works = [
        ...steps.slice(0, end).flatMap((step) => this.#worksOf(step, after)),
        ...this.#ownWorks(changes, before, after),
        ...steps.slice(end).flatMap((step) => this.#worksOf(step, after)),
      ];
      for (const work of works) {
        where = work.where;
        await work.does();
        undo.push(work.undo);
      }
    } catch (error) {
      const lost = await undone(undo);
      const texts = error instanceof SettingsError
        ? error.problems
        : [messageOf(error)];
      const problems = [...texts, ...lost]
        .map((message) => ({ ...placeOf(where), message }));
      return { ok: false, problems };
    }
    const isLogging = [...changes.keys()].some(isOf("logging"));
    if (isLogging) this.#takers.logging(after.logging);
    this.#configuration = after;
    return { ok: true, changes };
  }

  /** Changes of the distribution and the HTTP server, of which a node has one each. The latter may add to `changes`. */
  #ownWorks(
    changes: Map<string, ChangeKind>,
    before: Configuration,
    after: Configuration,
  ): readonly Work[] {
    const works: Work[] = [];
    if (changes.keys().some(isOf("distribution"))) {
      const take = ({ distribution }: Configuration) => () =>
        this.#node.reconfigureDistribution(
          fromFile(distribution as DistributionSettings),
        );
      const where = ["distribution"];
      works.push({ where, does: take(after), undo: take(before) });
    }
    const take = (settings: Configuration) => async () => {
      const more = await this.#takers.http(settings);
      for (const [setting, kind] of more ?? []) changes.set(setting, kind);
    };
    return [...works, {
      where: ["http"],
      does: take(after),
      undo: take(before),
    }];
  }

  /** A change of one topology or overlay, each part with its reverse. */
  #worksOf(
    { part, name, does }: Step,
    after: Configuration,
  ): readonly Work[] {
    // Both configurations passed their checks, so these casts are safe.
    const other = after[part][name] as OverlaySettings;
    const parts = this.#node[part] as Node["overlays"];
    const where = [part, name];
    const change = (settings: OverlaySettings) => () =>
      parts.reconfigure(name, settings);
    const add = (settings: OverlaySettings) => () => parts.add(name, settings);
    const remove = () => parts.remove(name);
    if (does === "add") return [{ where, does: add(other), undo: remove }];
    const one = this.#running(part, name);
    switch (does) {
      case "remove":
        return [{ where, does: remove, undo: add(one) }];
      case "change":
        return [{ where, does: change(other), undo: change(one) }];
      case "replace":
        return [
          { where, does: remove, undo: add(one) },
          { where, does: add(other), undo: remove },
        ];
    }
  }
}

type Undo = () => Promise<unknown>;

interface Work {
  /** The path of the changed setting, for the place of an error. */
  readonly where: readonly string[];
  readonly does: () => Promise<unknown>;
  readonly undo: Undo;
}

/** Runs all, latest first. A failure doesn't stop the rest; returns a message for each. */
async function undone(undo: readonly Undo[]): Promise<readonly string[]> {
  const lost: string[] = [];
  for (const each of undo.toReversed()) {
    try {
      await each();
    } catch (error) {
      lost.push(`and undoing an earlier change failed: ${messageOf(error)}`);
    }
  }
  return lost;
}

/** Matches a part of the configuration and the settings in it. */
function isOf(part: string): (setting: string) => boolean {
  return (setting) => setting.split(".")[0] === part;
}

/** Why this setting can't change at run time, if there is more to say. */
function reasonOfRestart(setting: string): string {
  switch (setting) {
    case "name":
      return ", because other nodes know it by this name";
    case "distribution":
      return ", because it determines the node's process ids";
    default:
      return "";
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : reasonOf(error);
}
