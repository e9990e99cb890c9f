/**
 * Names for members of overlays that have no `member_name`. Their generated ones all begin alike, such as
 * `town0.0.0.0:6666@` and a UUID.
 *
 * @module
 */
import type { MemberFacts } from "../../watch/frame.ts";

const generated =
  /:\d+@([0-9a-f]{4})[0-9a-f]{4}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

export function isGenerated(name: string): boolean {
  return generated.test(name);
}

/**
 * A chosen name stays. A generated one gives way to the name of the member's node, or else to its host and the first
 * digits of the UUID, which tell the members of one host apart.
 *
 * @param nodes Names of nodes, by their names as members.
 */
export function labelOf(
  { name, address }: Pick<MemberFacts, "name" | "address">,
  nodes: ReadonlyMap<string, string>,
): string {
  const [, digits] = generated.exec(name) ?? [];
  if (digits === undefined) return name;
  return nodes.get(name) ?? `${address.replace(/:\d+$/, "")} ${digits}`;
}
