/**
 * A client like the JavaScript and JVM ones: it sends a digest to the bridge every 2 s with its own secret. The node
 * counts as lost if acks are missing or their clock differs by more than 5 s.
 *
 * @module
 */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import {
  assertRookeryStyle,
  open,
  type OwnField,
  seal,
} from "./gossiperl_reference.ts";
import {
  bound,
  nowSeconds,
  type PeerSettings,
  print,
  roundMs,
} from "./peer_program.ts";

export interface PeerClientSettings extends PeerSettings {
  readonly port: number;
  /** Port of the bridge, or of a unicast overlay. */
  readonly bridgePort: number;
  /** Loopback address of the overlay's address family. */
  readonly loopback?: string;
  /** Event types that it subscribes to. */
  readonly eventTypes: readonly string[];
  /** Event type that it publishes. */
  readonly publishes?: string;
  /** Whether the node is gossiperl's own, for which the checks are weaker. */
  readonly isGossiperlNode?: boolean;
}

/** Bytes that the JVM client reads of a datagram. */
const readBytesMax = 1_024;

/** Largest difference of an ack's clock, in s. */
const clockSecondsMax = 5;

/** Runs until it is killed. */
export async function runPeerClient(
  {
    name,
    key,
    secret,
    port,
    bridgePort,
    loopback = "127.0.0.1",
    isGossiperlNode,
    ...rest
  }: PeerClientSettings,
): Promise<void> {
  const pendingIds = new Set<string>();
  let subscribeId: string | undefined;
  let published = 0;
  const send = (type: string, fields: object | readonly OwnField[]) => {
    const bytes = seal(key, type, fields as Record<string, unknown>, "client");
    socket.send(bytes, bridgePort, loopback);
  };
  const sendDigest = () => {
    const id = randomUUID();
    pendingIds.add(id);
    send("digest", { name, port, heartbeat: nowSeconds(), id, secret });
  };
  const subscribe = () => {
    subscribeId = randomUUID();
    const { eventTypes: event_types } = rest;
    const id = subscribeId;
    const heartbeat = nowSeconds();
    send("digestSubscribe", { name, heartbeat, id, event_types, secret });
  };
  const socket = await bound({ address: loopback, port }, (bytes, from) => {
    assert.equal(
      from.port,
      bridgePort,
      "datagrams come from the bridge's port",
    );
    const opened = open(key, bytes);
    if (!isGossiperlNode) assertRookeryStyle(opened);
    const { type, id, fields } = opened;
    switch (type) {
      case "digestAck": {
        assert.ok(
          bytes.length <= readBytesMax,
          "an ack fits the JVM client's buffer",
        );
        assert.ok(
          pendingIds.delete(String(fields.reply_id)),
          "an ack answers a digest",
        );
        const off = Math.abs(nowSeconds() - Number(fields.heartbeat));
        assert.ok(off <= clockSecondsMax, "the clocks agree");
        const members = fields.membership as { member_name: string }[];
        const names = members.map(({ member_name }) => member_name);
        print("ack", { node: fields.name, names, bytes: bytes.length });
        if (!subscribeId && rest.eventTypes.length > 0) subscribe();
        return;
      }
      case "digestSubscribeAck":
        assert.equal(fields.reply_id, subscribeId);
        assert.deepEqual(fields.event_types, rest.eventTypes);
        return print("subscribed");
      case "digestEvent":
        return print("event", {
          type: fields.event_type,
          member: fields.event_object,
        });
      case "digestForwardedAck":
        if (!isGossiperlNode) {
          assert.equal(
            fields.secret,
            secret,
            "an ack contains only this client's secret",
          );
        }
        return print("acknowledged", { id: fields.reply_id });
      case "digestUnsubscribeAck":
      case "digestExit":
      case "digestSubscriptions":
      case "digestSubscribe":
      case "digestUnsubscribe":
      case "digest":
        throw new Error(`a node does not send a ${type} to a client`);
      default:
        print("received", { type, id, fields });
        send("digestForwardedAck", { name, reply_id: id, secret });
    }
  });
  setInterval(sendDigest, roundMs);
  sendDigest();
  Deno.addSignalListener("SIGUSR2", () => {
    const text = `${name} ${++published}`;
    send(rest.publishes!, [
      { id: 1, value: text },
      { id: 2, value: published },
    ]);
    print("published", { text });
  });
  print("ready");
}
