/**
 * Typed handles that also have the methods of the first release, in which every actor was an Erlang process.
 *
 * @module
 */
import type { EventObject } from "xstate";
import type {
  Actors,
  CallOptions,
  LocalActor,
  Monitor,
  NamedProcess,
  RemoteActor,
} from "../../api/erlang.ts";
import type { NamedActor } from "../../protocol/messaging/spawn_name.ts";
import { ActorHandle, type Handles } from "./actor_handle.ts";
import {
  type Encodable,
  format,
  Pid,
  type Reference,
  type Term,
} from "../../wire/etf/mod.ts";
import type {
  DeprecatedProcess,
  DeprecatedSpawned,
} from "../../api/legacy/methods.ts";

/** A handle for a pid, or for a name with a node. */
export class AddressedHandle extends ActorHandle implements DeprecatedProcess {
  /** Looked up on first use, because that throws for a host without a known node. */
  readonly #process: () => RemoteActor;

  constructor(
    target: string | NamedProcess | Pid,
    erlang: Actors,
    handles: Handles,
  ) {
    const to = typeof target === "string" ? { anywhere: target } : target;
    super(nameOf(target), to, handles);
    let process: RemoteActor | undefined;
    this.#process = () => process ??= erlang.actor(target);
  }

  get address(): Pid | NamedProcess {
    return this.#process().address;
  }

  /** An object with a `type` is an event. Everything else is a term. */
  override send(message: EventObject | Encodable, options?: unknown): boolean {
    return typeof (message as Partial<EventObject> | null)?.type === "string"
      ? super.send(message as EventObject, options)
      : this.#process().send(message as Encodable);
  }

  call(request: Encodable, options?: CallOptions): Promise<Term> {
    return this.#process().call(request, options);
  }

  cast(request: Encodable): boolean {
    return this.#process().cast(request);
  }

  monitor(): Monitor {
    return this.#process().monitor();
  }
}

function nameOf(target: string | NamedProcess | Pid): string {
  if (typeof target === "string") return target;
  return target instanceof Pid ? format(target) : target.name;
}

/** A handle for an actor that this node spawned. */
export class SpawnedHandle extends ActorHandle implements DeprecatedSpawned {
  readonly #actor: LocalActor;

  constructor(actor: LocalActor, target: NamedActor, handles: Handles) {
    super(actor.name, target, handles);
    this.#actor = actor;
  }

  /** Returns the process behind a handle of `node.spawn` or `node.erlang.spawn`. */
  static processOf(handle: LocalActor): LocalActor {
    return handle instanceof SpawnedHandle ? handle.#actor : handle;
  }

  get pid(): Pid {
    return this.#actor.pid;
  }

  call(request: Encodable, options?: CallOptions): Promise<Term> {
    return this.#actor.call(request, options);
  }

  link(other: Pid | LocalActor): void {
    this.#actor.link(other);
  }

  unlink(other: Pid | LocalActor): void {
    this.#actor.unlink(other);
  }

  monitor(target: Pid | NamedProcess | LocalActor | RemoteActor): Reference {
    return this.#actor.monitor(target);
  }

  demonitor(reference: Reference): void {
    this.#actor.demonitor(reference);
  }

  exit(other: Pid | LocalActor, reason: Encodable): void {
    this.#actor.exit(other, reason);
  }
}
