/**
 * Lets `inspectSystem` find the durable actors of a node, without depending on their code.
 *
 * @module
 */
import type { AnyRef } from "../../otp/mod.ts";
import type { DurableAnswers } from "./durable.ts";

/** By the root actor of the node. */
export const durableRoots: WeakMap<AnyRef, DurableAnswers> = new WeakMap();
