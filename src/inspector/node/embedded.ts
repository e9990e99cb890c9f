/**
 * Offers the durable actors of a node to an inspector that the program serves itself.
 *
 * @module
 */
import type { AnyRef } from "../../otp/mod.ts";
import { durableRoots } from "../watch/durable_roots.ts";
import type { DurableNode } from "./durable_answers.ts";

export function offerDurable(
  root: AnyRef,
  node: () => DurableNode | undefined,
): void {
  durableRoots.set(root, async (request, chartOf) => {
    const { durableAnswers } = await import("./durable_answers.ts");
    return await durableAnswers(node)(request, chartOf);
  });
}
