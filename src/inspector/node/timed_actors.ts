/**
 * Decides which actors share their rows in `rookery top`, and what those rows are called.
 *
 * @module
 */
import { hasFrozenContexts } from "../../xstate/frozen_contexts.ts";
import { isInInternalTree } from "../../xstate/internal.ts";
import {
  type AnyRef,
  kindOf,
  parentOf,
  pathOf,
  rootOf,
} from "../../otp/mod.ts";
import { logicOf } from "../../xstate/system.ts";
import { nodesOf } from "../../xstate/machine_nodes.ts";
import { cut } from "../recent/brief.ts";
import { nameCharsMax, namesOf } from "../recent/names.ts";
import type { TimedActor } from "./busy_tally.ts";

/** The result of `logicKeyOf`, by the function or the config from which a logic was made. */
const logicKeys = new WeakMap<object, string>();

/** The keys of a type share their rows: `cart/7` belongs to `cart/*`. */
export function timedKey(id: string): TimedActor {
  const actors = `${id.slice(0, id.indexOf("/"))}/*`;
  return { name: cut(id, nameCharsMax), actors, place: { durable: id } };
}

/** The children that a machine spawns from one logic share their rows, whatever their ids are. Other actors go by their names. */
export function timedActor(ref: AnyRef): TimedActor {
  const timed = { ...byName(ref), isFrozen: hasFrozenContexts(ref) };
  const parent = parentOf(ref);
  if (!parent || kindOf(parent) !== "machine") return timed;
  const { actors, group: parentGroup } = timedActor(parent);
  const above = parentGroup ?? { key: actors, label: actors };
  const isInvoked = nodesOf(logicOf(parent) as never)
    .some(({ invoke }) => invoke.some(({ id }) => id === ref.id));
  const { src } = ref as { readonly src?: unknown };
  const source = typeof src === "string" ? ` (${cut(src, nameCharsMax)})` : "";
  const ownName = timed.actors.split("/").at(-1);
  const key = isInvoked ? ownName : source || logicKeyOf(ref);
  const label = isInvoked ? ownName : `*${source}`;
  const group = {
    key: `${above.key}/${key}`,
    label: `${above.label}/${label}`,
  };
  return { ...timed, group };
}

/** Names are alike if they differ only from a number or a UUID on: `worker-7` belongs to `worker-*`. */
function byName(ref: AnyRef): TimedActor {
  const names = namesOf(ref), name = names.label ?? names.actor;
  if (isInInternalTree(ref)) {
    return { name, actors: starred(name), place: { path: pathOf(ref) } };
  }
  const { id } = rootOf(ref), key = timedKey(id);
  return { ...key, name, actors: key.actors + starred(name.slice(id.length)) };
}

/**
 * Identifies a logic that has no name in `setup()`, by its code and the id of the first child that ran it. Identity wouldn't do,
 * since a program may create the logic anew for each of `job-1`, `job-2` and so on. Nor would the code alone, since a wrapper
 * gives unrelated functions the same code.
 */
function logicKeyOf(child: AnyRef): string {
  const logic: object = logicOf(child);
  const { id, events, config: given } = Object(logic);
  // Custom logic may keep anything in `config`.
  const config: object = Object(given) === given ? given : logic;
  if (!logicKeys.has(config)) {
    const code = typeof config === "function" ? config : events;
    logicKeys.set(config, `${starred(String(child.id))} ${id} ${code}`);
  }
  return logicKeys.get(config)!;
}

function starred(path: string): string {
  return path.replace(/(\b[a-f]*)?\d[^/]*/g, "*");
}
