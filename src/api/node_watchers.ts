/**
 * Lets the owner of a world see each node that starts in it, before the node's first event.
 *
 * @module
 */
import { Attached } from "../xstate/attached.ts";
import type { AnyRef } from "../otp/mod.ts";
import type { ResolvedSettings } from "../protocol/settings/node.ts";
import type { EventStream } from "./event_stream.ts";
import type { NodeEvent } from "./events.ts";

export interface CreatedNode {
  readonly root: AnyRef;
  readonly events: EventStream<NodeEvent>;
  stop(): Promise<void>;
}

/** By world. A copy such as `{ ...world, warn }` has the same watcher. If a watcher throws, `startNode` rejects. */
export const nodeWatchers: Attached<
  (node: CreatedNode, settings: ResolvedSettings) => void
> = new Attached("nodeWatcher");
