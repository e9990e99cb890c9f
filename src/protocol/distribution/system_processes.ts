/**
 * Answers requests to the few system processes that Erlang nodes expect on every node, so that nothing waits forever
 * (measured against OTP 25.2.3).
 *
 * Other names belong to no process: monitors fire at once, and messages are lost.
 *
 * @module
 */
import { Atom, Pid, type Term, Tuple } from "../../wire/etf/mod.ts";
import {
  answerTo,
  isTagged,
  parseMessage,
  unsupported,
} from "./message_kinds.ts";

interface SystemAnswer {
  /** A process, or a name on the node that sent the message. */
  readonly to: Pid | string;
  readonly message: Term;
}

/**
 * Names of OTP's own processes. Actors can't use them, since programs on other nodes would take them for OTP's. `user` is
 * free: it is a node's terminal, which OTP doesn't address on other nodes.
 */
export const systemNames: ReadonlySet<string> = new Set([
  "application_controller",
  "auth",
  "erl_epmd",
  "erts_code_purger",
  "global_group",
  "global_name_server",
  "init",
  "kernel_sup",
  "logger",
  "net_kernel",
  "rex",
]);

/** Whether the system process `name` exists here. Monitors on it never fire. */
export function isSystemProcess(name: string): boolean {
  return name === "net_kernel" || name === "rex";
}

/** The answer to a message for a system process. `node` is this node. */
export function systemAnswer(
  name: string,
  message: Term,
  node: string,
): SystemAnswer | undefined {
  switch (name) {
    case "net_kernel":
      return answerCall(message, netKernelAnswer);
    case "rex":
      // Calls of functions: see functions.ts.
      return answerCall(message, () => unsupported);
    case "global_name_server":
      return globalAnswer(message, node);
    default:
      return undefined;
  }
}

function answerCall(
  message: Term,
  answer: (request: Term) => Term,
): SystemAnswer | undefined {
  const parsed = parseMessage(message);
  switch (parsed.type) {
    case "call": {
      const { from: to, tag, request } = parsed;
      return { to, message: answerTo(tag, answer(request)) };
    }
    case "declined":
      return { to: parsed.to, message: parsed.answer };
    default:
      return undefined;
  }
}

/** Without this answer, `net_adm:ping` would wait forever. */
function netKernelAnswer(request: Term): Term {
  return isTagged(request, "is_auth", 2) ? new Atom("yes") : unsupported;
}

/**
 * `global` offers its names to every visible node, and `global:sync/0` waits forever for the answer. This one ends the
 * offer and leaves this node out of global's names and locks.
 */
function globalAnswer(message: Term, node: string): SystemAnswer | undefined {
  const parsed = parseMessage(message);
  if (parsed.type !== "cast") return undefined;
  if (!isTagged(parsed.request, "init_connect", 2)) return undefined;
  const inSync = new Tuple<Term>([new Atom("in_sync"), new Atom(node), true]);
  const cast = new Tuple<Term>([new Atom("$gen_cast"), inSync]);
  return { to: "global_name_server", message: cast };
}

/** Reads `{From, Request}`, the form in which C nodes and `rpc:sbcast` ask `rex`. Its answers begin with `tag`. */
export function plainRequestIn(
  message: Term,
): { from: Pid; tag: Atom; request: Term } | undefined {
  if (!(message instanceof Tuple) || message.elements.length !== 2) return;
  const [from, request] = message.elements;
  if (from instanceof Pid) {
    return { from, tag: new Atom("rex"), request: request! };
  }
}

/** The reason in a reply from `rex`, if the call failed. */
export function badRpcOf(reply: Term): Term | undefined {
  if (!isTagged(reply, "badrpc", 2)) return undefined;
  const [, why] = reply.elements;
  return why;
}
