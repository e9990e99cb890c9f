/**
 * Lets commands take the names that the inspector shows. It shortens the generated key of a child to eight digits.
 *
 * @module
 */
import { partsOf } from "../../durable/format/message.ts";
import { childId } from "../../durable/format/relatives.ts";
import type { DurableStore } from "../../ports/store.ts";
import { UsageError } from "../options/secret.ts";
import { isShortKey } from "./text.ts";

/** Children that an error lists. */
const listedMax = 5;

/**
 * Returns the id of the child that a name such as `ship/098ee91c` stands for, and any other name as it is. An actor that
 * has or had exactly this key comes first.
 *
 * @throws {UsageError} If the name fits several children.
 */
export async function idOf(store: DurableStore, name: string): Promise<string> {
  const [type, key] = partsOf(name);
  if (!isShortKey(key) || await store.load(name)) return name;
  const [, keyPrefix] = partsOf(childId(type, key));
  const found = await store.list({ type, keyPrefix, limit: listedMax });
  if (found.length <= 1) return found[0]?.id ?? name;
  const ids = found.map(({ id }) => id).join(", ");
  throw new UsageError(`${name} fits several actors. Name one of them: ${ids}`);
}

/** For `--key`: the beginning of a child's whole key, unless actors have keys that begin with the digits themselves. */
export async function keyPrefixOf(
  store: DurableStore,
  type: string | undefined,
  keyPrefix: string,
): Promise<string> {
  if (!isShortKey(keyPrefix)) return keyPrefix;
  const query = { ...(type !== undefined && { type }), keyPrefix, limit: 1 };
  const isUsed = (await store.list(query)).length > 0;
  return isUsed ? keyPrefix : partsOf(childId("", keyPrefix))[1];
}
