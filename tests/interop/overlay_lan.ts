/**
 * Starts Rookery nodes, gossiperl nodes and clients on a test's hosts, and decodes their captured datagrams.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
// Loads the programs' dependencies with the test's, because the hosts have no network access.
import "../support/overlay_peer.ts";
import { addressHex, type CapturedDatagram } from "../support/capture.ts";
import {
  assertRookeryStyle,
  isKnown,
  open,
  type Opened,
} from "../support/gossiperl_reference.ts";
import type { Host } from "../support/netns.ts";
import { bundledProgram, NodeProcess } from "../support/node_process.ts";
import type { PeerClientSettings } from "../support/overlay_peer_client.ts";
import type { PeerMembersSettings } from "../support/overlay_peer_members.ts";
import type { PeerNodeSettings } from "../support/overlay_peer_node.ts";
import type { OverlaySettings } from "../../src/protocol/overlay/settings.ts";

/** The key in gossiperl's documentation. */
export const key = "v3JElaRswYgxOt4b";

/** The secret of the overlay, gossiperl's default. */
const secret = "default-overlay-secret";

/** The overlay's port. Clients use the next one. */
export const port = 6666;

/** The largest ack to a node. Larger ones would be fragmented. */
export const remoteAckBytesMax = 1_232;

/** The largest ack to a client. The JVM client has a buffer of this size. */
export const localAckBytesMax = 1_024;

/** A captured datagram, decoded by the reference implementation. */
export interface DecodedDatagram extends CapturedDatagram {
  readonly opened: Opened;
}

const folder = fileURLToPath(new URL("../support/", import.meta.url));
const deno = [Deno.execPath(), "run"];

/** Settings of a node's overlays, by name. */
export type OverlaysOfNode = Readonly<Record<string, OverlaySettings>>;

/** Starts a Rookery node with these overlays and nothing else. */
export function startNode(host: Host, overlays: OverlaysOfNode): NodeProcess {
  return NodeProcess.start(host, overlayOptions(overlays));
}

/** Starts a Rookery node that must refuse one of its overlays. Returns the error. */
export async function refusalOf(
  host: Host,
  overlays: OverlaysOfNode,
): Promise<string> {
  const ended = host.run([...bundledProgram(), ...overlayOptions(overlays)]);
  return await ended.then(
    () => assert.fail("nothing was refused"),
    ({ message }: Error) => message,
  );
}

/** Command-line options for these overlays. They default to gossiperl's cipher, which the peers and `open` read. */
export function overlayOptions(overlays: OverlaysOfNode): readonly string[] {
  const each = Object.entries(overlays).flatMap(([name, settings]) => [
    "--overlay",
    `${name}=${JSON.stringify({ cipher: "aes-256-cbc", ...settings })}`,
  ]);
  return ["--no-gossip", ...each];
}

/** Starts a client that subscribes to `eventTypes` and publishes events of the type `publishes`. */
export function startClient(
  host: Host,
  settings: Partial<PeerClientSettings> & { readonly name: string },
): NodeProcess {
  const secret = `${settings.name}-secret`;
  const defaults = { port: 54_321, bridgePort: port + 1, eventTypes: [] };
  return startPeer(host, "client", { ...defaults, ...settings, secret });
}

/** Starts a node that behaves like gossiperl. */
export function startGossiperlNode(
  host: Host,
  settings: Omit<PeerNodeSettings, "key" | "secret" | "address" | "port">,
): NodeProcess {
  const { address } = host;
  return startPeer(host, "node", { ...settings, address, port, secret });
}

/** Starts a program that sends the digests of many members. */
export function startMembers(
  host: Host,
  settings: Omit<PeerMembersSettings, "key" | "secret">,
): NodeProcess {
  return startPeer(host, "members", { ...settings, secret });
}

function startPeer(host: Host, role: string, settings: object): NodeProcess {
  const command = [...deno, "--allow-all", `${folder}overlay_peer.ts`];
  const settingsJson = JSON.stringify({ role, key, ...settings });
  return new NodeProcess(host.spawn([...command, settingsJson]));
}

/** Makes a client publish its next event. */
export function publish({ process }: NodeProcess): void {
  process.kill("SIGUSR2");
}

/** The datagrams from this address. */
export function sentBy(
  address: string,
  datagrams: readonly CapturedDatagram[],
): readonly CapturedDatagram[] {
  const hex = addressHex(address);
  return datagrams.filter(({ from }) => from === hex);
}

/** Decodes captured datagrams. Fails if one is fragmented or invalid. */
export function decodeAll(
  datagrams: readonly CapturedDatagram[],
): DecodedDatagram[] {
  return datagrams.map((datagram) => {
    assert.ok(!datagram.isFragment, "no datagram is fragmented");
    return { ...datagram, opened: open(key, datagram.payload) };
  });
}

/** Asserts that datagrams are encoded like Rookery's, with unique IVs and ids. */
export function assertDatagramStyle(seen: readonly DecodedDatagram[]): void {
  assert.ok(seen.length > 0, "datagrams were captured");
  for (const { opened } of seen) assertRookeryStyle(opened);
  const ivs = new Set(seen.map(({ payload }) => payload.slice(0, 16).toHex()));
  assert.equal(ivs.size, seen.length, "IVs are unique");
  const own = seen.filter(({ opened }) => opened.id !== "-").filter((
    { opened: { type } },
  ) => isKnown(type));
  const ids = new Set(own.map(({ opened: { id } }) => id));
  assert.equal(ids.size, own.length, "envelope ids are unique");
}

/** Asserts that no actor crashed, and no peer received an invalid message. */
export function assertNoFault(...programs: readonly NodeProcess[]): void {
  const types = new Set([
    "actor_crashed",
    "actor_restarted",
    "supervisor_gave_up",
    "fault",
  ]);
  const faults = programs.flatMap(({ events }) =>
    events.filter(({ event }) => types.has(event))
  );
  assert.deepEqual(faults, []);
}

/** The texts of the events that a client received. */
export function received({ events }: NodeProcess): readonly unknown[] {
  return events.filter(({ event }) => event === "received").map(({ fields }) =>
    (fields as Record<string, unknown>)["1"]
  );
}

/** Short thresholds for quarantine and unreachable members, in s. */
export const shortThresholds = { quarantine_after: 3, max_quarantined: 2 };

/** Waits until a node with `shortThresholds` has noticed a killed member. Simulations check when it does. */
export async function assertNoticed(
  node: NodeProcess,
  member: string,
): Promise<void> {
  await node.waitFor("member_quarantine", { member });
  await node.waitFor("member_unreachable", { member });
}
