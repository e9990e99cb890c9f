/**
 * The interfaces between an activation, its parts and its node.
 *
 * @module
 */
import type { Letter } from "../../ports/coordination.ts";
import type { Clock, Random } from "../../ports/world.ts";
import type { References } from "../../wire/values/encode.ts";
import type { Mailer, MailFailure } from "../caller/sender.ts";
import type { Pauses } from "../caller/pauses.ts";
import type { Watchers } from "./watchers.ts";
import type { HostedType } from "../actor/hosted_type.ts";
import type { Input, Run } from "../xstate/run.ts";
import type { Outcome } from "../format/message.ts";
import type { StoreAccess } from "../store/store_access.ts";
import type { DurableCounters } from "../../metrics/durable_counters.ts";
import type { Firing } from "../actor/agenda.ts";
import type { Breaks } from "./breaks.ts";

/** What a node does for its durable actors. */
export interface NodeServices {
  readonly node: string;
  readonly random: Random;
  readonly clock: Clock;
  readonly references: References;
  readonly stateBytesMax: number;
  readonly access: StoreAccess;
  readonly mailer: Mailer;
  readonly watchers: Watchers;
  readonly counters?: DurableCounters;
  durableIdOf(target: object): string | undefined;
  /** The recipient has refused an event from another actor, given as its text. */
  refused(to: string, event: string, outcome: Outcome | MailFailure): void;
  report(id: string, problem: Problem): void;
}

/** What an activation needs from its host. */
export interface ActivationHost extends NodeServices {
  readonly phase: "running" | "draining" | "closed";
  readonly lease: string;
  /** Whether the process has a lease, and isn't stopping. */
  readonly mayClaim: boolean;
  /** The places that work on trial takes. */
  readonly trials: { places: number };
  /** They end when the store works again. */
  readonly pauses: Pauses;
  readonly breaks: Breaks;
  /** Returns a new stamp for an append: the lease, a space and a number. */
  stamp(): string;
  /** The store has refused a claim, so the lease may have been revoked. */
  doubtLease(): void;
  typeOf(id: string): HostedType;
  /** Whether the actors of a type are known to be in the same store. */
  sharesStore(type: string): boolean;
  /** The time in microseconds since the Unix epoch. It grows with each call. */
  nextOrder(): number;
  /** Work has begun to wait for a limit, or has left a place. */
  dispatch(): void;
  /** These events are in their inboxes now. */
  sent(letters: readonly Letter[]): void;
}

/** A failure that no caller learns of. */
export interface Problem {
  /** What failed. `retry`: a timer or invoked work, which runs again after `retryInMs`. `store`: only for this actor. */
  readonly type:
    | "retry"
    | "parked"
    | "action"
    | "store"
    | "scan"
    | "unreadable";
  readonly error: unknown;
  readonly retryInMs?: number;
}

export interface LoadedActorHost {
  readonly node: string;
  readonly random: Random;
  readonly references: References;
  readonly stateBytesMax: number;
  /** Only if the store has inboxes and receipts: whether the actors of a type are in it too. */
  readonly sharesStore?: ((type: string) => boolean) | undefined;
  wallMs(): number;
  /** Receives events that effects and actions send. Returns false if the actor has left the memory. */
  input(input: Input): boolean;
  /** The id of a durable actor, if `target` is a reference to one. */
  durableIdOf(target: object): string | undefined;
  nextOrder?(): number;
  readonly firing?: Firing;
  /** Gets each run of the work with this name before it starts. */
  starting?(run: Run, name: string): void;
  /** Running effects, by id. */
  readonly running: Map<string, Run>;
}
