/**
 * Ports are the only actors that do I/O. Unlike XState's `fromCallback`, they guarantee to dispose what they opened
 * exactly once, however they end: stopped, failed, or crashed together with their owner.
 *
 * @module
 */
import { crash } from "../xstate/crash.ts";
import { marked } from "../xstate/kind.ts";
import type { AnyRef, AnyState, Logic } from "../xstate/logic.ts";
import {
  adopt,
  dispose,
  onTermination,
  parentOf,
  relay,
  reportLate,
} from "../xstate/system.ts";
import { onRejection } from "../xstate/rejections.ts";
import { Attached } from "../xstate/attached.ts";
import type { AnyActorLogic } from "xstate";

/**
 * An open resource, such as a socket, that an actor made by {@linkcode fromPort} manages. It is disposed when that actor
 * ends.
 */
export interface Port<TEvent> extends Disposable {
  /**
   * Handles an event that was sent to the port actor, usually by its parent. If this method throws, the port actor
   * crashes.
   */
  receive?(event: TEvent): void;
}

/** The argument of the `open` function that you pass to {@linkcode fromPort}. */
export interface PortScope<TInput, TUp> {
  /** The input with which the port actor was started. */
  readonly input: TInput;
  /**
   * Sends `event` to the parent of the port actor. Does nothing before your `open` function has returned, or after the
   * port actor has ended.
   */
  readonly up: (event: TUp) => void;
  /**
   * Sends `event` directly to the actor with this `systemId`, with the port actor as the sender. Returns whether the
   * event was sent. Nothing is sent if no such actor exists, if your `open` function hasn't returned yet, or if the
   * port actor has ended.
   */
  readonly deliver: (
    systemId: string,
    event: { readonly type: string },
  ) => boolean;
  /** Crashes the port actor with `error`. Use it in asynchronous code, for example when a read loop fails. */
  readonly fail: (error: unknown) => void;
}

/** Advanced. The snapshot of an actor made by {@linkcode fromPort}. */
export interface PortState<TInput> extends AnyState {
  readonly input: TInput;
}

/** The port of each actor, while that is open. */
const opened = new Attached<Port<unknown> | undefined>();

interface Crash {
  readonly type: "port.crash";
  readonly error: unknown;
}

/**
 * Creates the logic of a port: an actor that manages a resource, such as a socket. The actor calls `open` when it
 * starts, and disposes the result exactly once, however the actor ends. If `open` throws, it must close what it has
 * opened, since the actor has nothing to dispose yet.
 *
 * @example A stopwatch that notifies its owner every second.
 * ```ts
 * import { fromPort } from "rookery/otp";
 *
 * const stopwatch = fromPort<{ type: "reset" }, { everyMs: number }, { type: "ticked" }>(
 *   ({ input, up }) => {
 *     const timer = setInterval(() => up({ type: "ticked" }), input.everyMs);
 *     return { [Symbol.dispose]: () => clearInterval(timer) };
 *   },
 * );
 * ```
 */
export function fromPort<
  TEvent,
  TInput,
  TUp,
>(
  open: (scope: PortScope<TInput, TUp>) => Port<TEvent>,
): Logic<TEvent, TInput> {
  type State = PortState<TInput>;

  return marked("port", {
    getInitialSnapshot(
      { self }: { readonly self: AnyRef },
      input: TInput,
    ): State {
      adopt(self);
      return { status: "active", input };
    },
    getPersistedSnapshot: (state: State) => state,
    start(state: State, { self }: { readonly self: AnyRef }): void {
      const owner = parentOf(self);
      let isOpening = true;
      const port = open({
        input: state.input,
        up: (event) => {
          if (owner && opened.has(self)) relay(self, owner, event);
        },
        deliver: (systemId, event) => {
          const target = opened.has(self) && self.system.get(systemId);
          if (!target) return false;
          relay(self, target, event);
          return true;
        },
        fail: (error) => {
          if (!isOpening && !opened.has(self)) return;
          const crash: Crash = { type: "port.crash", error };
          self.send(crash);
        },
      });
      isOpening = false;
      opened.set(self, port);
      onTermination(self, () => {
        opened.set(self, undefined);
        crashOnRejection(port[Symbol.dispose](), self);
      });
    },
    transition(
      state: State,
      event: TEvent,
      { self }: { readonly self: AnyRef },
    ): State {
      const incoming = event as { readonly type?: string };
      if (incoming.type === "xstate.stop") {
        dispose(self);
        return { ...state, status: "stopped" };
      }
      if (incoming.type === "port.crash") {
        throw (event as unknown as Crash).error;
      }
      const result: unknown = opened.get(self)?.receive?.(event);
      if (result) crashOnRejection(result, self);
      return state;
    },
  });
}

function crashOnRejection(result: unknown, self: AnyRef): void {
  onRejection(result, (error) => {
    if (!crash(self, error)) reportLate(self, error);
  });
}

/** Stands for a port in `setup({ actors })`, until `provide` replaces it. */
export function unprovided(name: string): AnyActorLogic {
  return fromPort(() => {
    throw new Error(`Provide the actor \`${name}\` of this machine`);
  }) as AnyActorLogic;
}
