/**
 * Applies messages from processes on any node to the local processes.
 *
 * @module
 */
import type { DistributionMessage } from "../../wire/distribution/message.ts";
import {
  Atom,
  format,
  isAtom,
  type Pid,
  type Term,
  Tuple,
} from "../../wire/etf/mod.ts";
import type { Functions } from "./functions.ts";
import { exitTo, type Links } from "./links.ts";
import { isTagged } from "./message_kinds.ts";
import type { Monitors } from "./monitors.ts";
import { needsReport, type Undelivered } from "./undelivered.ts";
import type { ProcessTable } from "./process_table.ts";
import { reason, type Route, sendBack } from "./route.ts";
import {
  isSystemProcess,
  plainRequestIn,
  systemAnswer,
} from "./system_processes.ts";

/** The processes of a node, and what belongs to them. */
export interface Local {
  readonly node: string;
  /** The process that stands for the program. */
  readonly client: Pid;
  readonly table: ProcessTable;
  readonly links: Links;
  readonly monitors: Monitors;
  readonly functions: Functions;
  /** Counts messages for processes that don't run. */
  readonly unsent: Undelivered;
  /** Sends messages to any node. */
  readonly route: Route;
}

/** Applies a message from the node `from`. */
export function deliver(
  message: DistributionMessage,
  from: string,
  local: Local,
): void {
  const { links, monitors, table } = local;
  if (isForged(message, from)) return;
  switch (message.type) {
    case "send": {
      const own = table.find(message.to);
      if (own) return own.receiver.message(message.message, own);
      if (!needsReport(message)) return;
      return local.unsent.add("not_running", format(message.to));
    }
    case "reg_send":
      return deliverByName(message, from, local);
    case "monitor":
      if (isSystemName(message.to)) return;
      return monitors.monitored(message);
    case "demonitor":
      return monitors.demonitored(message);
    case "monitor_exit": {
      const { to, reference } = message;
      return monitors.exited(to, reference, message.reason, from);
    }
    case "link":
      return links.linked(message.from, message.to);
    case "unlink":
      return links.unlinked(message.from, message.to);
    case "unlink_id":
      return links.unlinkedBy(message.id, message.from, message.to);
    case "unlink_id_ack":
      return links.acknowledged(message.id, message.from, message.to);
    case "exit":
      return links.exited(message.from, message.to, message.reason);
    case "exit2":
      return exitByOrder(message.from, message.to, message.reason, table);
    case "spawn_request":
      return local.functions.spawn(message);
    // Each of these needs something that this node never offers or requests: aliases, group leaders, spawned processes.
    case "alias_send":
    case "group_leader":
    case "spawn_reply":
    case "unknown":
      return;
  }
}

/** Whether a node sent the message in the name of another node's process. */
function isForged(message: DistributionMessage, node: string): boolean {
  if (message.type === "send" || !("from" in message)) return false;
  const { from } = message;
  return typeof from !== "string" && from.node !== node;
}

function isSystemName(to: Pid | string): boolean {
  return typeof to === "string" && isSystemProcess(to);
}

function deliverByName(
  sent: DistributionMessage & { readonly type: "reg_send" },
  from: string,
  local: Local,
): void {
  const { table, functions, route, node, client, unsent } = local;
  const { to: name, message } = sent;
  const own = table.find(name);
  if (own) return own.receiver.message(message, own);
  if (
    name === "rex" && (functions.received(message) || relay(message, local))
  ) return;
  const answer = systemAnswer(name, message, node);
  if (!answer) {
    if (!isSystemProcess(name) && needsReport(sent)) {
      unsent.add("not_running", name);
    }
    return;
  }
  const { to } = answer;
  if (typeof to !== "string") return sendBack(route, to, answer.message);
  const cast = { from: client, to, message: answer.message };
  route.post({ type: "reg_send", ...cast }, from, "answer");
}

/**
 * Passes on a message that `rex` gets for a registered name. Returns whether it was such a request. `rex` confirms an
 * `sbcast`, whereas the recipient of a `send` answers by itself.
 */
function relay(message: Term, { table, route, node }: Local): boolean {
  const plain = plainRequestIn(message);
  if (!plain) return false;
  const { from, tag, request } = plain;
  if (!isTagged(request, "sbcast", 3) && !isTagged(request, "send", 3)) {
    return false;
  }
  const [kind, name, content] = request.elements as [Atom, Term, Term];
  const isSend = kind.name === "send";
  const own = name instanceof Atom ? table.find(name.name) : undefined;
  own?.receiver.message(isSend ? new Tuple([from, content]) : content, own);
  if (own && isSend) return true;
  const here = new Atom(node);
  const result = own ? here : new Tuple([new Atom("nonexisting_name"), name]);
  sendBack(route, from, new Tuple<Term>([tag, here, result]));
  return true;
}

/** Applies an exit signal sent by `exit(Pid, Reason)`. */
function exitByOrder(
  from: Pid,
  to: Pid,
  why: Term,
  table: ProcessTable,
): void {
  const own = table.find(to);
  if (!own) return;
  if (isAtom(why, "kill")) own.receiver.crash(from, reason.killed, own);
  else exitTo(own, from, why);
}
