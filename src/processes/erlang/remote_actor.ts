/**
 * Handles for actors and processes on any node.
 *
 * @module
 */
import {
  ActorError,
  type CallOptions,
  type Monitor,
  type RemoteActor,
} from "../../api/erlang.ts";
import type { ProcessAccess } from "../access.ts";
import type { Down, Outcome } from "../../protocol/distribution/effects.ts";
import { badRpcOf } from "../../protocol/distribution/system_processes.ts";
import type {
  Address,
  NamedProcess,
} from "../../protocol/distribution/route.ts";
import { sendable } from "../../protocol/distribution/sendable.ts";
import {
  Atom,
  type Encodable,
  format,
  type Pid,
  type Term,
  text,
  Tuple,
} from "../../wire/etf/mod.ts";
import { isNodeName } from "../../wire/node_name.ts";
import { isTagged } from "../../protocol/distribution/message_kinds.ts";

/** Default time limit of a call, in ms; the same as for `GenServer.call/2`. */
const callTimeoutMs = 5_000;

/** The largest delay of `setTimeout`. */
const timeoutMsMax = 2 ** 31 - 1;

export class ProcessHandle implements RemoteActor {
  readonly address: Pid | NamedProcess;
  readonly #access: ProcessAccess;

  constructor(address: Address, access: ProcessAccess) {
    this.address = address;
    this.#access = access;
  }

  send(message: Encodable): boolean {
    const term = sendable(message);
    this.#refuseIfFull();
    this.#access.due(this.#access.registry.send(this.address, term));
    return this.#isReady();
  }

  cast(request: Encodable): boolean {
    const term = sendable(request);
    this.#refuseIfFull();
    this.#access.due(this.#access.registry.cast(this.address, term));
    return this.#isReady();
  }

  async call(
    request: Encodable,
    { timeoutMs = callTimeoutMs }: CallOptions = {},
  ): Promise<Term> {
    if (!(timeoutMs >= 0 && timeoutMs <= timeoutMsMax)) {
      const allowed = `0 to ${timeoutMsMax} ms`;
      throw new RangeError(
        `Invalid timeout ${timeoutMs} ms. Use ${allowed}`,
      );
    }
    const term = sendable(request);
    this.#refuseIfFull();
    const outcome = await new Promise<Outcome>((caller) => {
      const { registry, nowMs } = this.#access;
      const deadlineMs = nowMs() + timeoutMs;
      const call = { to: this.address, request: term, deadlineMs, caller };
      this.#access.due(registry.call(call));
    });
    if (outcome.ok) return outcome.value;
    throw this.#failure("call", outcome.code, outcome.reason);
  }

  monitor(): Monitor {
    this.#refuseIfFull();
    const { promise: down, resolve } = Promise.withResolvers<Down>();
    const { registry } = this.#access;
    const [reference, effects] = registry.watch(this.address, resolve);
    if (!reference) throw this.#failure("watch", "busy");
    this.#access.due(effects);
    const close = () => this.#access.due(registry.unwatch(reference));
    return { down, close, [Symbol.dispose]: close };
  }

  #isReady(): boolean {
    return !this.#access.registry.connections.isBusy(this.address.node);
  }

  #refuseIfFull(): void {
    const { hasEnded, registry } = this.#access;
    if (hasEnded) throw this.#failure("reach", "stopped");
    if (registry.connections.isFull(this.address.node)) {
      registry.connections.unsent.add("queue_full", this.address.node);
      throw this.#failure("reach", "busy");
    }
  }

  #failure(
    attempt: string,
    code: ActorError["code"],
    reason?: Term,
  ): ActorError {
    const who = nameOf(this.address);
    const excess = (isTagged(reason, "too_large", 2) ||
      isTagged(reason, "unknown_term", 2)) &&
      text(reason.elements[1]!);
    const why = code === "exit" && reason !== undefined
      ? `it ended with ${format(reason)}`
      : reasons[code] ?? code;
    return new ActorError(
      `Cannot ${attempt} ${who}: ${excess || why}`,
      code,
      reason,
    );
  }
}

/** Calls a function on another node. */
export async function callFunction(
  access: ProcessAccess,
  node: string,
  [module, name]: readonly [string, string],
  args: readonly Encodable[],
  options?: CallOptions,
): Promise<Term> {
  const rex = new ProcessHandle({ name: "rex", node }, access);
  const user = new Atom("user");
  const call = [new Atom("call"), new Atom(module), new Atom(name), args, user];
  const reply = await rex.call(new Tuple<Encodable>(call), options);
  const reason = badRpcOf(reply);
  if (reason === undefined) return reply;
  const attempt = `Cannot call ${module}:${name}/${args.length} on ${node}`;
  throw new ActorError(`${attempt}: ${format(reason)}`, "badrpc", reason);
}

const reasons: Partial<Record<ActorError["code"], string>> = {
  noproc: "it is not running",
  noconnection: "its node is unreachable",
  timeout: "it did not reply in time",
  busy: "too many messages are waiting",
  stopped: "the node was stopped",
};

function nameOf(address: Address): string {
  if (!("name" in address)) return `${format(address)} on ${address.node}`;
  return `${address.name} on ${address.node}`;
}

/**
 * Finds the process that `target` names. `nodes` are this node and all connected ones.
 *
 * @throws {ActorError} `ambiguous` if several nodes run on the host, `noconnection` if there is none, `badname` if the
 * name is invalid.
 */
export function addressOf(
  target: string | Address,
  nodes: readonly string[],
): Address {
  const address = typeof target === "string" ? namedBy(target, nodes) : target;
  if (!isNodeName(address.node)) throw badName(address.node);
  if ("name" in address && address.name === "") throw badName(address.name);
  return address;
}

function namedBy(text: string, nodes: readonly string[]): NamedProcess {
  const at = text.indexOf("@");
  if (at <= 0) throw badName(text);
  const name = text.slice(0, at), rest = text.slice(at + 1);
  if (rest.includes("@")) return { name, node: rest };
  const there = nodes.filter((node) => node.endsWith(`@${rest}`));
  const [node, another] = there;
  if (node !== undefined && another === undefined) return { name, node };
  const example = `${name}@web@${rest}`;
  const found = there.length === 0
    ? `no node on ${rest} is connected`
    : `${there.join(", ")} are all on ${rest}`;
  throw new ActorError(
    `Cannot find ${text}: ${found}. Name the node, as in ${example}`,
    there.length === 0 ? "noconnection" : "ambiguous",
  );
}

function badName(text: string): ActorError {
  const message =
    `Invalid address ${text}. Use a pid, {name, node}, name@node@host or name@host`;
  return new ActorError(message, "badname");
}
