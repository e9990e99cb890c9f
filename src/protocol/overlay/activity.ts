/**
 * What an overlay is doing, for the inspector.
 *
 * @module
 */
import type { CrossingCounts } from "./crossings.ts";
import type { OverlayState } from "./state.ts";
import type { TypeCount } from "./type_counts.ts";

export interface OverlayActivity {
  readonly traffic: CrossingCounts;
  readonly subscribers: readonly SubscriberActivity[];
  readonly types: readonly TypeCount[];
}

/** Members that read only envelopes have no stream, and so no counts. This node has only a backlog. */
interface SubscriberActivity {
  readonly member: string;
  /** Only for a client of another node, which is then the member. */
  readonly client?: string;
  readonly types: readonly string[];
  readonly backlog?: number;
  readonly retransmissions?: number;
  /** Missing before the first acknowledgement. */
  readonly roundTripMs?: number;
}

/** `unread` events wait for subscribers in this process. */
export function activityOf(
  state: OverlayState,
  unread: number,
): Omit<OverlayActivity, "types"> {
  const streamed = state.streams.directory.subscribers().map((
    { link, client, types, stream },
  ) => ({
    member: link.name,
    ...(client && { client }),
    types: [...types],
    backlog: stream.backlog(),
    retransmissions: stream.retransmissions,
    ...(stream.window.roundTripMs > 0 &&
      { roundTripMs: stream.window.roundTripMs }),
  }));
  const rows = state.subscriptions.all()
    .filter(({ memberName }) => !state.envelopes.hasPages(memberName));
  const others = Array.from(
    Map.groupBy(rows, ({ memberName }) => memberName),
    ([member, own]) => ({
      member,
      types: own.map((row) => row.eventType),
      ...(member === state.settings.member_name && { backlog: unread }),
    }),
  );
  const subscribers = [...streamed, ...others];
  return { traffic: state.crossings.counts(), subscribers };
}

/** Stands for the state in the context of the overlay's actors. */
export function summaryOf(state: OverlayState): object {
  const { registry, streams: { sender }, redelivery, crossings } = state;
  const members = [...registry.table.all()];
  const clients = members.filter(({ kind }) => kind === "local").length;
  return {
    nodes: members.length - clients,
    clients,
    ...crossings.counts(),
    backlogBytes: sender.bytes,
    retransmissions: sender.retransmissions + redelivery.retransmissions,
  };
}
