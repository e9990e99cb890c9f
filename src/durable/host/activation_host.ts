/**
 * The interfaces between an activation, its parts and its node.
 *
 * @module
 */
import type { Clock, Random } from "../../ports/world.ts";
import type { References } from "../../wire/values/encode.ts";
import type { Input } from "../machine/held_actor.ts";
import type { HostedType } from "../machine/hosted_type.ts";
import type { Outgoing } from "../record/record.ts";
import type { Append, StoredActor } from "../../ports/store.ts";
import type { Run } from "../machine/run.ts";

/** What an activation needs from its node. */
export interface ActivationHost {
  readonly node: string;
  readonly random: Random;
  readonly clock: Clock;
  readonly references: References;
  readonly stateBytesMax: number;
  readonly isClosing: boolean;
  /** @throws {Error} If this node doesn't host the actor's type. */
  typeOf(id: string): HostedType;
  durableIdOf(target: object): string | undefined;
  load(id: string): Promise<StoredActor | undefined>;
  append(entry: Append): Promise<boolean>;
  /** Delivers a message of the actor's outbox. Calls `onDone` once its recipient has processed it. */
  post(from: string, outgoing: Outgoing, onDone: () => void): void;
  report(id: string, problem: Problem): void;
}

/** A failure that no caller learns of. */
export interface Problem {
  /** What failed. `retry`: a timer or invoked work, which runs again after `retryInMs`. */
  readonly type: "retry" | "parked" | "action" | "store" | "unreadable";
  readonly error: unknown;
  readonly retryInMs?: number;
}

export interface LoadedActorHost {
  readonly node: string;
  readonly random: Random;
  readonly references: References;
  readonly stateBytesMax: number;
  wallMs(): number;
  /** Receives events that effects and actions send. Returns false if the actor has left the memory. */
  input(input: Input): boolean;
  /** The id of a durable actor, if `target` is a reference to one. */
  durableIdOf(target: object): string | undefined;
  /** Running effects, by id. */
  readonly running: Map<string, Run>;
}
