/**
 * Methods of the first release that nodes and handles still have. `handles.ts` implements those of handles.
 *
 * @module
 */
import type { Actors, LocalActor, RemoteActor } from "../erlang.ts";

/** The deprecated methods of a node. */
export interface DeprecatedNode {
  /** @deprecated Use `node.erlang.groups`. */
  groups: Actors["groups"];
  /** @deprecated Use `node.erlang.rpc`. */
  rpc: Actors["rpc"];
}

/** The deprecated members of the handle that `node.spawn` returns. */
export interface DeprecatedSpawned {
  /** @deprecated Use `node.erlang.spawn`. */
  readonly pid: LocalActor["pid"];
  /** @deprecated Use `node.erlang.spawn`. */
  readonly call: LocalActor["call"];
  /** @deprecated Use `node.erlang.spawn`. */
  readonly link: LocalActor["link"];
  /** @deprecated Use `node.erlang.spawn`. */
  readonly unlink: LocalActor["unlink"];
  /** @deprecated Use `node.erlang.spawn`. */
  readonly monitor: LocalActor["monitor"];
  /** @deprecated Use `node.erlang.spawn`. */
  readonly demonitor: LocalActor["demonitor"];
  /** @deprecated Use `node.erlang.spawn`. */
  readonly exit: LocalActor["exit"];
}

/**
 * The deprecated members of the handle that `node.actor` returns if you pass a pid, or an address that includes the node's
 * name.
 */
export type DeprecatedRemote<Name> = unknown extends Name ? unknown
  : string extends Name ? DeprecatedProcess
  : Name extends `${string}@${string}` ? DeprecatedProcess
  : unknown;

/**
 * The deprecated members for exchanging Erlang terms, which {@linkcode DeprecatedRemote} adds to a handle. Use
 * `node.erlang.actor` instead.
 */
export interface DeprecatedProcess {
  /** @deprecated Use `node.erlang.actor`. */
  readonly address: RemoteActor["address"];
  /** @deprecated Use `node.erlang.actor`. */
  readonly call: RemoteActor["call"];
  /** @deprecated Use `node.erlang.actor`. */
  readonly cast: RemoteActor["cast"];
  /** @deprecated Use `node.erlang.actor`. */
  readonly monitor: RemoteActor["monitor"];
  /** @deprecated To send a term, use `node.erlang.actor`. */
  send(message: Parameters<RemoteActor["send"]>[0]): boolean;
}

/**
 * The result of `node.connect`, which is always `true`. The type is `any` so that programs compile whether they treat the
 * result as `boolean` or as `void`.
 */
// deno-lint-ignore no-explicit-any
export type Connected = any;

/**
 * The type of the deprecated field `heardAtMs`, whose value is always a number. The type is `any` so that programs compile
 * whether they read the field as a number, or create objects that omit it.
 */
// deno-lint-ignore no-explicit-any
export type HeardAtMs = any;
