/**
 * Clocks and networks that were written for the first release, which required fewer methods.
 *
 * @module
 */
import type * as ports from "./world.ts";

/**
 * @ignore @deprecated Import `Clock` from `rookery/sim`, and add the method `wallMs` to your clock. If a clock has no `wallMs`,
 * the node treats `nowMs()` as the time since the Unix epoch.
 */
export interface Clock extends Omit<ports.Clock, "wallMs"> {
  wallMs?(atMs?: number): number;
}

/** @ignore @deprecated Import `TcpSocket` from `rookery/sim`, and add the method `prove` to your socket. */
export interface TcpSocket extends Omit<ports.TcpSocket, "prove"> {
  prove?(): void;
}

/** @ignore @deprecated Import `TcpListener` from `rookery/sim`, and add the method `probe` to your listener. */
export interface TcpListener extends Omit<ports.TcpListener, "probe"> {
  probe?(accepted: () => void): void;
}

/** @ignore @deprecated Import `HttpListener` from `rookery/sim`, and add the method `probe` to your listener. */
export type HttpListener = TcpListener;

/** @ignore @deprecated Import `TcpListenHandlers` from `rookery/sim`. */
export interface TcpListenHandlers
  extends Omit<ports.TcpListenHandlers, "accepted"> {
  accepted(
    socket: TcpSocket,
    remote: ports.Endpoint,
    local: ports.Endpoint,
  ): ports.TcpAcceptedHandlers | undefined;
}

/** @ignore @deprecated Import `TcpNetwork` from `rookery/sim`. */
export interface TcpNetwork
  extends Omit<ports.TcpNetwork, "connect" | "listen"> {
  connect(
    options: ports.TcpConnectOptions,
    handlers: ports.TcpHandlers,
  ): TcpSocket;
  listen(
    options: ports.TcpListenOptions,
    handlers: TcpListenHandlers,
  ): TcpListener;
}

/** @ignore @deprecated Import `HttpNetwork` from `rookery/sim`. */
export interface HttpNetwork extends Omit<ports.HttpNetwork, "listen"> {
  listen(
    options: ports.HttpListenOptions,
    handlers: ports.HttpHandlers,
  ): HttpListener;
}

/**
 * The network, clock and source of randomness that a node uses. Members such as `dns` and `clock.wallMs` are optional,
 * so that implementations written for Rookery's first release still work.
 */
export interface PartialWorld
  extends Omit<ports.World, "clock" | "dns" | "http" | "tcp"> {
  readonly clock: Clock;
  readonly dns?: ports.Dns;
  readonly http?: HttpNetwork;
  readonly tcp: TcpNetwork;
}

/** Adds the date and DNS where they are missing. Callers of `probe` and `prove` check that these exist. */
export function completeWorld(world: PartialWorld): ports.World {
  if (world.dns && world.clock.wallMs) return world as ports.World;
  const clock = completeClock(world.clock);
  return {
    ...world,
    clock,
    dns: world.dns ?? missingDns(clock),
  } as ports.World;
}

export function completeClock(clock: Clock): ports.Clock {
  if (clock.wallMs) return clock as ports.Clock;
  return {
    nowMs: () => clock.nowMs(),
    wallMs: (atMs = clock.nowMs()) => atMs,
    setTimeout: (fire, delayMs) => clock.setTimeout(fire, delayMs),
    clearTimeout: (timer) => clock.clearTimeout(timer),
  };
}

function missingDns(clock: Clock): ports.Dns {
  const refuse: ports.Dns["lookup"] = (name, onAnswer) => {
    const message = `Cannot look up ${name}: the node's world has no dns`;
    const timer = clock.setTimeout(
      () => onAnswer({ refused: "dns_unavailable", message }),
      0,
    );
    return { [Symbol.dispose]: () => clock.clearTimeout(timer) };
  };
  return { lookup: refuse, hosts: refuse };
}
