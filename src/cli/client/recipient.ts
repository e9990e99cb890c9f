/**
 * Finds the actor that a name from the inspector stands for, such as `counter`, `order/42` or `ship/098ee91c`.
 *
 * @module
 */
import * as v from "valibot";
import { withoutSpawn } from "../../protocol/messaging/spawn_name.ts";
import { isShortKey } from "../durable/text.ts";
import { UsageError } from "../options/secret.ts";
import { answerOf } from "./command.ts";
import { ClientError, type RestClient } from "./rest.ts";

export interface Recipient {
  /** A name, or with `key` a type. */
  readonly actor: string;
  readonly key?: string;
}

const storedActors = v.nullable(v.array(v.object({ id: v.string() })));

const hosts = v.nullable(
  v.array(v.object({ keys: v.array(v.object({ key: v.string() })) })),
);

/** @throws {UsageError} If a short name fits several children, or the node can't say whether it fits one. */
export async function recipientOf(
  client: RestClient,
  name: string,
): Promise<Recipient> {
  // No name of an actor has a slash, but a key can.
  const [, actor, key] = /^([^/]+)\/(.+)$/s.exec(name) ?? [];
  if (!actor || !key) return { actor: name };
  // `counter/1.0.4` can also be one start of a spawned actor.
  const maySpawn = withoutSpawn(name) !== name;
  if (!maySpawn && !isShortKey(key)) return { actor, key };
  const keys = await keysFound(client, actor, key);
  if (keys?.includes(key)) return { actor, key };
  if (maySpawn) return { actor: name };
  if (!keys) {
    throw new UsageError(
      `${name} may be the short name of a child, and the node has no inspector to find it. Pass the whole key: ${actor} --key KEY`,
    );
  }
  // The other keys that were found only begin with these digits.
  const children = keys.filter((other) => !other.startsWith(key));
  if (children.length <= 1) return { actor, key: children[0] ?? key };
  const ids = children.map((child) => `${actor}/${child}`).join(", ");
  throw new UsageError(`${name} fits several actors. Name one of them: ${ids}`);
}

/** The keys that a search of the inspector finds, in the store and in memory; undefined if the node has no inspector. */
async function keysFound(
  client: RestClient,
  type: string,
  keyPrefix: string,
): Promise<readonly string[] | undefined> {
  const search = (what: "list" | "keys"): Promise<unknown> =>
    client.post("/inspector/durable", { what, type, keyPrefix });
  try {
    const stored = answerOf(storedActors, await search("list")) ?? [];
    const running = answerOf(hosts, await search("keys")) ?? [];
    return [
      ...stored.map(({ id }) => id.slice(type.length + 1)),
      ...running.flatMap(({ keys }) => keys.map(({ key }) => key)),
    ];
  } catch (error) {
    if (error instanceof ClientError && error.status === 404) return undefined;
    throw error;
  }
}
