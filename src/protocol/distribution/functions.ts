/**
 * Functions that other nodes can call with Erlang's `rpc` and `erpc`. Nothing else can be called.
 *
 * OTP calls most functions by spawning a process there, `erpc:execute_call(Ref, Module, Name, Args)`, which exits with the
 * result. `rpc:multicall`, C nodes and Rookery nodes ask the process `rex`.
 *
 * @module
 */
import type { DistributionMessage } from "../../wire/distribution/message.ts";
import { Atom, type Pid, type Term, Tuple } from "../../wire/etf/mod.ts";
import type { ConnectionQueues } from "./connection_queues.ts";
import { answerTo, isTagged, parseMessage } from "./message_kinds.ts";
import type { Numbering } from "./numbering.ts";
import { type Route, sendBack } from "./route.ts";
import { plainRequestIn } from "./system_processes.ts";

/** The result of a function, or the reason of its error. */
export type FunctionOutcome =
  | { readonly ok: true; readonly value: Term }
  | {
    readonly ok: false;
    readonly reason: Term;
    /** Where it happened, if known. */
    readonly stack?: readonly Term[];
  };

/** Calls `done` once, now or later. */
export type FunctionBody = (
  args: readonly Term[],
  done: (outcome: FunctionOutcome) => void,
) => void;

type SpawnRequest = DistributionMessage & { readonly type: "spawn_request" };

export class Functions {
  readonly #route: Route;
  readonly #numbering: Numbering;
  readonly #bodies = new Map<string, FunctionBody>();
  #running = 0;

  constructor(
    route: Route & { readonly connections: Pick<ConnectionQueues, "up"> },
    numbering: Numbering,
  ) {
    this.#route = route;
    this.#numbering = numbering;
    // Other Rookery nodes find the cluster with it: see src/processes/cluster/mesh.ts.
    this.define("erlang", "nodes", (args, done) => {
      if (args.length > 0) {
        return done({ ok: false, reason: new Atom("badarg") });
      }
      const visible = route.connections.up().filter(({ hidden }) => !hidden);
      done({ ok: true, value: visible.map(({ node }) => new Atom(node)) });
    });
  }

  /** Whether a call has no result yet. */
  get isWorking(): boolean {
    return this.#running > 0;
  }

  /** Makes a function callable. It replaces an earlier one. Module and name are those that Erlang uses. */
  define(module: string, name: string, body: FunctionBody): void {
    this.#bodies.set(`${module}:${name}`, body);
  }

  /** Handles a message to `rex`. Returns whether it was a call. */
  received(message: Term): boolean {
    const call = parseMessage(message);
    const parsed = call.type === "call" ? call : plainRequestIn(message);
    if (!parsed) return false;
    const { request, from: to, tag } = parsed;
    const isCall = isTagged(request, "call", 4) ||
      isTagged(request, "block_call", 4);
    if (!isCall) return false;
    const [, module, name, args] = request.elements;
    this.#call(module, name, args, (outcome) => {
      const answer = answerTo(tag, outcome.ok ? outcome.value : bad(outcome));
      sendBack(this.#route, to, answer);
    });
    return true;
  }

  /** Handles a request to spawn a process. Only those of `erpc` are understood. */
  spawn(request: SpawnRequest): void {
    const { module, function: name, args, isMonitored } = request;
    if (module !== "erpc" || !Array.isArray(args)) {
      return this.#reply(request, "notsup");
    }
    if (name === "execute_cast" && args.length === 3) {
      this.#reply(request, this.#numbering.pid());
      return this.#call(args[0], args[1], args[2], () => {});
    }
    if (name !== "execute_call" || args.length !== 4 || !isMonitored) {
      return this.#reply(request, "notsup");
    }
    const [reference, ...call] = args as readonly Term[];
    this.#call(call[0], call[1], call[2], this.#begin(request, reference!));
  }

  /** Fails a request of which only the first arguments are known. */
  refuse(request: SpawnRequest, reason: Term): void {
    const { module, function: name, args, isMonitored } = request;
    const isCall = module === "erpc" && name === "execute_call" && isMonitored;
    if (!isCall || !Array.isArray(args) || args.length === 0) {
      return this.#reply(request, "system_limit");
    }
    this.#begin(request, args[0])({ ok: false, reason });
  }

  /** Reports a process as spawned. Returns the function that ends it. */
  #begin(
    request: SpawnRequest,
    reference: Term,
  ): (outcome: FunctionOutcome) => void {
    const { from } = request;
    const pid = this.#numbering.pid();
    this.#reply(request, pid);
    return (outcome) => {
      const result: Term[] = outcome.ok
        ? [reference, new Atom("return"), outcome.value]
        : [reference, new Atom("error"), outcome.reason, outcome.stack ?? []];
      this.#route.post(
        {
          type: "monitor_exit",
          from: pid,
          to: from,
          reference: request.reference,
          reason: new Tuple<Term>(result),
        },
        from.node,
        "answer",
      );
    };
  }

  #reply(
    { reference, from: to, isMonitored }: SpawnRequest,
    result: Pid | string,
  ): void {
    const flags = isMonitored && typeof result !== "string" ? MONITORED : 0;
    const reply = {
      type: "spawn_reply",
      reference,
      to,
      flags,
      result,
    } as const;
    this.#route.post(reply, to.node, "answer");
  }

  #call(
    module: Term | undefined,
    name: Term | undefined,
    args: Term | undefined,
    done: (outcome: FunctionOutcome) => void,
  ): void {
    const body = module instanceof Atom && name instanceof Atom
      ? this.#bodies.get(`${module.name}:${name.name}`)
      : undefined;
    if (body && Array.isArray(args)) {
      this.#running++;
      return body(args, (outcome) => {
        this.#running--;
        done(outcome);
      });
    }
    const frame = new Tuple<Term>([module!, name!, args!, []]);
    done({ ok: false, reason: new Atom("undef"), stack: [frame] });
  }
}

/** In a spawn reply: a monitor was set up. */
const MONITORED = 2;

/** What `rpc` returns for a function that failed. */
function bad(
  { reason, stack = [] }: FunctionOutcome & { readonly ok: false },
): Term {
  const error = new Tuple<Term>([reason, stack]);
  const exit = new Tuple<Term>([new Atom("EXIT"), error]);
  return new Tuple<Term>([new Atom("badrpc"), exit]);
}
