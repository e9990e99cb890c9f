/**
 * Ordered, reliable delivery of events over UDP, to many recipients at once. Nothing here does I/O or reads a clock.
 *
 * The algorithms, and where we differ:
 *
 * - **Selective repeat** with cumulative and selective acknowledgements, as in TCP with SACK (`sender.ts`, `stream.ts`,
 *   `receiver.ts`). Segments are numbered, not bytes, and separately for each recipient, although one multicast packet
 *   serves many (`transmitter.ts`). The sender requests acknowledgements, so receivers need no timer.
 * - **Loss detection by time**, as in RACK-TLP (RFC 8985): a segment is lost if a later one has arrived (`stream.ts`).
 *   Reordering is tolerated only between unicast and the group. A probe carries no data, and no timeout retransmits.
 * - **Slow start** that pauses when the round trip grows, as in HyStart (`window.ts`). A loss subtracts a constant where
 *   NewReno halves, since most losses on Wi-Fi aren't congestion. So it is not fair to TCP on a congested link.
 * - **Partial reliability**, as in PR-SCTP: a sender may drop old events and skip their numbers. Unlike there, it sends a
 *   marker, so that the subscriber learns of the gap. `directory.ts` decides this for subscribers that leave or restart.
 * - **Anti-entropy by revision** for subscriptions, as in Scuttlebutt (`pages.ts`, `announcer.ts`). Only their owner
 *   sends them; nobody gossips those of other nodes.
 * - **A second path** after a timeout, like SWIM's indirect probes, but for all frames (`router.ts`).
 *
 * `node_streams.ts` and `client_streams.ts` connect these parts. Times that end in `Ms` are of the node's clock. Those in
 * `Us` count from a sender's first frame, and identify a transmission.
 *
 * The methods `invariants` state what holds between any two calls. The trials check them.
 *
 * @module
 */
export { ClientStreams } from "./client_streams.ts";
export { NodeStreams } from "./node_streams.ts";
