/**
 * As `durable_machines.ts`, with the options that a program passes to `node.host`.
 *
 * @module
 */
import type { Node } from "rookery";
import { order } from "./durable_machines.ts";
import { migrating } from "../support/migrations.ts";

export function host(node: Pick<Node, "host">): void {
  node.host("order", order, {
    migrate: migrating((stored) => ({
      ...stored,
      value: "paid",
      children: {},
    })),
  });
}
