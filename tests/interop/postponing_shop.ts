/**
 * The actors of `beam_postpone_test.ts`, which its node imports.
 *
 * @module
 */
import type { Node } from "rookery";
import { t } from "rookery/erlang";
import { shop } from "../postpone/machines.ts";

/** Starts a shop of each kind, which is named after that kind. Three events may wait for each. */
export function startShops(node: Node): void {
  const erlang = { buy: { n: t.int, reply: t.int }, open: {} };
  const options: object = { erlang, postponedMax: 3 };
  node.spawn("named", shop(), options);
  node.host("keyed", shop(), { ...options, store: false });
  node.host("saved", shop(), { ...options, store: { everyMs: 20 } });
  node.host("durable", shop(), options);
}
