/**
 * Checks the invariants of an overlay's streams.
 *
 * @module
 */
import type { NodeStreams } from "../../src/protocol/overlay/streams/mod.ts";

type Streams =
  & Pick<NodeStreams, "sender" | "receiver">
  & Partial<Pick<NodeStreams, "directory">>;

/** The names of those that don't hold. */
export function brokenInvariants(
  { sender, receiver, directory }: Streams,
): string[] {
  const ofSubscribers = directory?.subscribers().map((subscriber) => {
    const { link, stream, types } = subscriber;
    return {
      "a subscriber belongs to a known link":
        directory.link(link.session) === link &&
        link.subscribers.has(subscriber),
      "a subscriber is found by each of its types": types.values().every((
        type,
      ) => directory.subscribersOf(type).has(subscriber)),
      "only the streams of ended sessions are suspended":
        stream.isSuspended === link.hasEnded,
    };
  });
  return [...sender.invariants(), receiver.invariants(), ...ofSubscribers ?? []]
    .flatMap((rules) => Object.entries(rules))
    .flatMap(([name, holds]) => holds ? [] : [name]);
}
