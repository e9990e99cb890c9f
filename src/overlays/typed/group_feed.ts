/**
 * Follows the members of a group and their snapshots, for `fromGroup`.
 *
 * @module
 */
import type { EventObject, Subscription } from "xstate";
import { ActorError } from "../../api/actor_error.ts";
import type { Member } from "../../api/actors.ts";
import { homeOf, homes, onTaken } from "../../api/home.ts";
import type { AnyRef } from "../../otp/mod.ts";
import type { GroupEvent } from "../../api/overlay.ts";

type AnyMember = Member<EventObject>;

/** After these errors, the member leaves the group. */
const ends = ["noproc", "exit", "noconnection", "stopped"];

const retryMs = 1_000;

/** Returns a function that stops it. */
export function followGroup(
  self: AnyRef,
  group: string,
  send: (event: GroupEvent) => void,
): () => void {
  const home = homeOf(self, `group ${group}`),
    isDurable = homes.has(self.system);
  const { clock, failed } = home, changes = home.group!(group).changes();
  const watched = new Map<AnyMember, Subscription>();
  const unsent = new Map<AnyMember, unknown>();
  let listed: readonly AnyMember[] = [], isListDue = false;
  /** The last event that a durable machine has not taken yet. */
  let awaited: GroupEvent | undefined;
  let timer: unknown, isOpen = true;

  /** Through a timer, since members that react to each other would otherwise block the process. */
  function sendSoon(): void {
    timer ??= clock.setTimeout(() => {
      timer = undefined;
      if (awaited) return;
      const events = takeEvents(), last = events.at(-1);
      if (last && isDurable) {
        onTaken.set(awaited = last, () => {
          if (awaited === last) awaited = undefined;
          sendSoon();
        });
      }
      for (const event of events) if (isOpen) send(event);
    }, 0);
  }

  /** A member's snapshots come after a list that has it, and before the list that it has left. */
  function takeEvents(): readonly GroupEvent[] {
    const left = isListDue ? listed.filter((it) => !watched.has(it)) : [];
    const events = left.filter((it) => unsent.has(it)).map(snapshotOf);
    if (isListDue) {
      listed = [...watched.keys()];
      const ids = { members: listed.map(idOf), left: left.map(idOf) };
      events.push({ type: "rookery.members", group, ...ids });
    }
    for (const it of unsent.keys()) {
      if (watched.has(it)) events.push(snapshotOf(it));
    }
    isListDue = false;
    unsent.clear();
    return events;
  }

  function snapshotOf(member: AnyMember): GroupEvent {
    const snapshot = { ...unsent.get(member) as object };
    return { type: "rookery.snapshot", group, ...idOf(member), snapshot };
  }

  function watch(member: AnyMember): void {
    const next = (snapshot: unknown): void => {
      unsent.set(member, snapshot);
      sendSoon();
    };
    const error = (error: unknown): void => {
      if (!(error instanceof ActorError && ends.includes(error.code))) {
        failed(error);
      }
      const retry = clock.setTimeout(() => watch(member), retryMs);
      watched.set(member, { unsubscribe: () => clock.clearTimeout(retry) });
    };
    watched.set(member, member.subscribe({ next, error }));
  }

  function keepOnly(members: ReadonlySet<AnyMember>): void {
    for (const [member, subscription] of watched) {
      if (members.has(member)) continue;
      subscription.unsubscribe();
      watched.delete(member);
    }
  }

  async function read(): Promise<void> {
    for await (const members of changes) {
      if (!isOpen) return;
      keepOnly(new Set(members));
      members.filter((member) => !watched.has(member)).forEach(watch);
      isListDue = true;
      sendSoon();
    }
  }

  read().catch(failed);
  return () => {
    isOpen = false;
    clock.clearTimeout(timer);
    keepOnly(new Set());
    void changes.return!();
  };
}

function idOf({ name, node }: AnyMember): { name: string; node: string } {
  return { name, node };
}
