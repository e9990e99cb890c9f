/**
 * Fails a message that exceeds this node's limits or has a term of an unknown type, and nothing else. Its beginning tells
 * who waits for it, on either node.
 *
 * The receiver does this, since Erlang's nodes know no limit and each Rookery node may have another.
 *
 * @module
 */
import { parseMessage } from "../../protocol/distribution/message_kinds.ts";
import type {
  Effect,
  ProcessRegistry,
} from "../../protocol/distribution/process_registry.ts";
import type { Messaging } from "../../protocol/messaging/messaging.ts";
import type { MessagingHost } from "../../protocol/messaging/messaging_host.ts";
import {
  decodeBeginning,
  type DistributionMessage,
  isActorMessages,
} from "../../wire/distribution/mod.ts";
import {
  atom,
  format,
  Pid,
  Reference,
  type Term,
  toTerm,
  Tuple,
  tuple,
} from "../../wire/etf/mod.ts";
import { encodeValue } from "../../wire/values/encode.ts";
import { sendBack } from "../../protocol/distribution/route.ts";
import { tooLargeText } from "../../protocol/distribution/too_large.ts";

interface Receiver {
  readonly registry: ProcessRegistry;
  readonly messaging: Messaging;
  readonly dropped: MessagingHost["dropped"];
}

/**
 * Handles the beginning of a message from `node`. Returns the effects, or undefined if it is invalid.
 *
 * @param why The limit that it exceeds; undefined for an unknown term.
 */
export function failOversized(
  node: string,
  beginning: Uint8Array,
  why: string | undefined,
  receiver: Receiver,
): readonly Effect[] | undefined {
  const { registry, dropped } = receiver;
  if (why && isActorMessages(beginning)) {
    return failActorMessage(node, beginning, why, receiver);
  }
  const message = decodeBeginning(beginning);
  if (!message) return undefined;
  const text = why
    ? tooLargeText("message", node, registry.node, why)
    : `A message from ${node} has a term that ${registry.node} can't read, such as a native record. Send a map or a tuple instead`;
  const to = "to" in message ? message.to : registry.node;
  dropped(typeof to === "string" ? to : format(to), "message", "invalid", text);
  return failSignal(
    node,
    message,
    toTerm(tuple(atom(why ? "too_large" : "unknown_term"), text)),
    registry,
  );
}

/** A large message is alone in its frame. `src/protocol/messaging/peer.ts` describes the messages. */
function failActorMessage(
  node: string,
  beginning: Uint8Array,
  why: string,
  { registry, messaging, dropped }: Receiver,
): readonly Effect[] | undefined {
  const rest = new TextDecoder().decode(beginning.subarray(2));
  const [, kind, id, name] = /^\[([0-4]),(\d+),(?:"([^"\\]*)",)?/.exec(rest) ??
    [];
  if (kind === undefined) return undefined;
  const isReply = kind === "3" || kind === "4";
  const what = isReply ? "reply" : "message";
  const text = tooLargeText(what, node, registry.node, why);
  const json = `[4,${Number(id)},"error",${encodeValue(new RangeError(text))}]`;
  if (isReply) {
    dropped(registry.node, "reply", "invalid", text);
    messaging.receive(node, JSON.parse(json), true);
    return [];
  }
  const [, type = "message"] = /^[^{]*\{"type":"([^"\\]*)"/.exec(rest) ?? [];
  dropped(name ?? registry.node, type, "invalid", text);
  if (kind === "0") messaging.skipped(node, Number(id));
  else registry.post({ type: "actor_messages", json }, node, "answer");
  return registry.settle();
}

function failSignal(
  node: string,
  message: DistributionMessage,
  reason: Term,
  registry: ProcessRegistry,
): readonly Effect[] {
  switch (message.type) {
    case "exit":
    case "exit2":
    case "monitor_exit":
      return registry.received(node, { ...message, reason });
    case "spawn_request":
      registry.functions.refuse(message, reason);
      return registry.settle();
    case "send":
    case "reg_send": {
      const { message: payload, to } = message;
      if (!(payload instanceof Tuple)) return [];
      const [first] = payload.elements;
      if (first instanceof Reference) return registry.failCall(first, reason);
      if (to === "rex" && first instanceof Pid) {
        // `rpc:sbcast` counts the node as bad after this answer. To a C node it is invalid, which also ends its wait.
        const failure = tuple(atom("nonexisting_name"), reason);
        const answer = toTerm(tuple(atom("rex"), atom(registry.node), failure));
        sendBack(registry, first, answer);
        return registry.settle();
      }
      const call = parseMessage(new Tuple<Term>([...payload.elements, null]));
      if (call.type !== "call") return [];
      const answer = tuple(atom(to === "rex" ? "badrpc" : "error"), reason);
      return registry.reply(call.from, call.tag, toTerm(answer));
    }
    default:
      return [];
  }
}
