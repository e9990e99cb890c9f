/**
 * The members of `LoadedActor` that its parts depend on: its work, its observers, its late replies and its postponed events.
 *
 * @module
 */
import type { AnyMachineSnapshot } from "xstate";
import type { HeldActor } from "../../statecharts/held_actor.ts";
import type { AnyEvent } from "../../xstate/private_types.ts";
import type { Bookkeeping } from "../format/record.ts";
import type { HostedType } from "./hosted_type.ts";
import type { LoadedActorHost } from "./loaded_actor_host.ts";
import type { Tickets } from "./tickets.ts";
import type { Uncommitted } from "./uncommitted.ts";

export interface Owner {
  readonly type: HostedType;
  readonly host: LoadedActorHost;
  readonly bookkeeping: Bookkeeping;
  readonly stored: Bookkeeping;
  readonly cursor: string | undefined;
  readonly isParked: boolean;
  readonly snapshot: AnyMachineSnapshot;
  /** Undefined while the actor is absent. */
  readonly heldIfAny: HeldActor | undefined;
  readonly tickets: Tickets | undefined;
  readonly uncommitted: Uncommitted;
  note(note: AnyEvent | undefined): void;
  markChanged(): void;
}
